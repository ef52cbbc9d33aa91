package run

// RepeatOptions precedes, at the end of a failed apply's hint, the options that a new plan must repeat.
const RepeatOptions = "; repeat its "
