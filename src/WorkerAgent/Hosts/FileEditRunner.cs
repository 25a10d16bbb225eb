using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Runs a <see cref="FileEditCommand"/> that saves no copy.</summary>
internal static class FileEditRunner
{
    private const int MaxReportBytes = FileEditScript.MaxFileBytes + 8192;

    internal static async Task<StepExecutionResult> RunAsync(
        StepCommandRunner commands, CommandInvocation invocation, FileEditCommand edit, CancellationToken cancellationToken)
    {
        if (edit.Action == FileEditAction.Open)
            return await OpenAsync(commands, invocation, edit, cancellationToken);
        var result = await commands.RunAsync(invocation, cancellationToken);
        return result with { IsUnchanged = HostChangeObserver.HasFailedByItself(result) && result.ExitCode == FileEditScript.UnchangedExitCode };
    }

    /// <summary>Ordinary output would lose the bytes that are not UTF-8, and the lines of a private key.</summary>
    private static async Task<StepExecutionResult> OpenAsync(
        StepCommandRunner commands, CommandInvocation invocation, FileEditCommand edit, CancellationToken cancellationToken)
    {
        using var report = new MemoryStream();
        var call = invocation with { CaptureOutput = source => source.CopyWithLimitAsync(report, MaxReportBytes) };
        var result = await commands.RunAsync(call, cancellationToken);
        if (result.Outcome != StepOutcome.Succeeded)
            return result;
        if (report.Length == MaxReportBytes)
            return result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = "the file is too large to edit" };
        var credentials = new StepCredentialFiles(invocation.Step.Planned!);
        await invocation.WriteOutputAsync(OpenedFile.FormatOutput(
            report.ToArray(),
            text => EditedSecrets.Hide(invocation.Step.Redactor, text),
            path => edit.Kind == EditedKind.File && (credentials.Contains(path) || credentials.Contains(edit.Path))));
        return result;
    }
}
