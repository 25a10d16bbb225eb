using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// How a command becomes a process on the worker: an argument list as it is, a script by the interpreter that its first line names.
/// </summary>
internal static class ScriptLaunch
{
    private const string FileName = "script";

    /// <summary>
    /// The launch with program and arguments of the command. As the kernel does it, the interpreter is given a file: no option of its own is needed
    /// for that.
    /// </summary>
    public static ConnectorLaunch Of(StepCommand command) =>
        command.Shell && ScriptInterpreter.Of(command.Argv[0]) is { } interpreter
            ? new() { Argv = [.. interpreter.Argv, $"{ConnectorLaunch.Folder}/{FileName}"], Files = [new ConnectorFile(FileName, command.Argv[0])] }
            : new() { Argv = command.ExecArgv };
}
