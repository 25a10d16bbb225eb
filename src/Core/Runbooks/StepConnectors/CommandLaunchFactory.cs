using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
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
    public static ConnectorLaunch CreateLaunch(ConnectorCall call)
    {
        var command = PipelineCheckScript.AddChecks(call.Step, ValueReportScript.AddReports(call, call.Command));
        var launch = CreateLaunch(ShellCaptureScript.AddSnapshots(command, call.SavedVariables, call.Nonce), AdHocShellScript.FromCall(call));
        if (StepFolder.FindArchive(call.Step) is not { } archive)
            return launch;
        // A subdirectory of the copy does not exist until the archive is unpacked.
        var startsInCopy = StepFolder.IsInCopy(call.Step.WorkingDirectory);
        var unpack = FormatUnpackScript(call.Step.TypedFolder is { IsFromWrapper: true } ? "--warning=no-timestamp" : "-m");
        return launch with
        {
            Argv = ["/bin/sh", "-c", unpack, "cavra", archive.Path, startsInCopy ? call.Step.WorkingDirectory : ".", .. launch.Argv],
            ScratchDirectory = StepFolder.CopyPath,
            StartDirectory = startsInCopy ? StepFolder.CopyPath : null,
        };
    }

    /// <summary>Unpacks inside the sandbox, because the runbook's author controls the archive. The step's variables must not affect tar.</summary>
    private static string FormatUnpackScript(string timeOption) =>
        $"/usr/bin/env -i PATH=/usr/bin:/bin tar -x -p {timeOption} -o -f \"$1\" -C {StepFolder.CopyPath} && cd \"$2\" && shift 2 && exec \"$@\"";

    private static ConnectorLaunch CreateLaunch(StepCommand command, AdHocShellScript? defaultShell)
    {
        if (!command.Shell || ShebangInterpreter.FromScript(command.Argv[0]) is not { } interpreter)
            return new() { Argv = command.ExecArgv };
        var path = $"{ConnectorLaunch.FilesDirectory}/{ScriptFileName}";
        if (defaultShell is null || !AdHocScript.HasHeader(command))
            return new() { Argv = [.. interpreter.Argv, path], Files = [new(ScriptFileName, command.Argv[0])] };
        // Without the header, errors have the line numbers of the script as it was written.
        return new() { Argv = defaultShell.ListWorkerArguments(path), Files = [new(ScriptFileName, command.Argv[0][AdHocScript.Header.Length..])] };
    }
}
