def handle(event, context):
    return {"width": 200}
