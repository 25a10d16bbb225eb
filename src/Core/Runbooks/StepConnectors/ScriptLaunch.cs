using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// Builds the process launch for a command on the worker. An argument list runs directly, and a script runs with the interpreter in its
/// shebang line.
/// </summary>
internal static class ScriptLaunch
{
    private const string FileName = "script";

    /// <summary>
    /// Creates the launch for a command. A script with a shebang is passed to its interpreter as a file, as the kernel would do, so no
    /// interpreter-specific option is needed.
    /// </summary>
    public static ConnectorLaunch Of(StepCommand command) =>
        command.Shell && ScriptInterpreter.Of(command.Argv[0]) is { } interpreter
            ? new() { Argv = [.. interpreter.Argv, $"{ConnectorLaunch.Folder}/{FileName}"], Files = [new ConnectorFile(FileName, command.Argv[0])] }
            : new() { Argv = command.ExecArgv };
}
