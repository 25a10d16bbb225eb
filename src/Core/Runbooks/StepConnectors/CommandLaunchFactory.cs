using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// Builds the process launch for a command on the worker. An argument list runs directly, and a script runs with the interpreter in its
/// shebang line.
/// </summary>
internal static class CommandLaunchFactory
{
    private const string ScriptFileName = "script";

    /// <summary>
    /// Creates the launch for a command. A script with a shebang is passed to its interpreter as a file, as the kernel would do, so no
    /// interpreter-specific option is needed.
    /// </summary>
    public static ConnectorLaunch CreateLaunch(ConnectorCall call) =>
        CreateLaunch(ShellCaptureScript.AddSnapshots(call.Command, call.SavedVariables, call.Nonce));

    private static ConnectorLaunch CreateLaunch(StepCommand command) =>
        command.Shell && ShebangInterpreter.FromScript(command.Argv[0]) is { } interpreter
            ? new()
            {
                Argv = [.. interpreter.Argv,
                $"{ConnectorLaunch.FilesDirectory}/{ScriptFileName}"],
                Files = [new ConnectorFile(ScriptFileName, command.Argv[0])]
            }
            : new() { Argv = command.ExecArgv };
}
