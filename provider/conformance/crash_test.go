package conformance

// runMain is the environment variable that makes the test binary run the scripted provider, so that tests can
// kill a real process.
const runMain = "RADIAL_TEST_RUN_SCRIPTED_PROVIDER"
