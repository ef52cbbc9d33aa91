package attempt

// ConnectArgument, followed by a host and a port, makes the program a ProxyCommand of ssh.
const ConnectArgument = "__connect"
