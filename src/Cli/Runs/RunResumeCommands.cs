using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Implements <c>cavra run resume</c>, <c>retry</c> and <c>skip</c>. The API's <c>resume</c> directive both resumes and skips, so the CLI
/// checks which of the two it would do. The server repeats the check for a rejected step, because the run can change in the meantime.
/// </summary>
internal static class RunResumeCommands
{
    internal static Command CreateResumeCommand(CliContext context) => RunControlCommands.CreateNamedDirectiveCommand(
        context,
        "resume",
        "Resume a paused run\nThe run continues with its next step. If an approver rejected a step, use `cavra run retry` or "
            + "`cavra run skip` instead.",
        "resume",
        CheckResumeAsync,
        failIfRejected: true);

    internal static Command CreateRetryCommand(CliContext context) => RunControlCommands.CreateNamedDirectiveCommand(
        context,
        "retry",
        "Retry the failed or rejected step of a paused run\nIf an approver rejected the step, Cavra requests approval again. Steps that were rolled back also run again.",
        "retry",
        WarnBeforeRetryAsync);

    internal static Command CreateSkipCommand(CliContext context) => RunControlCommands.CreateNamedDirectiveCommand(
        context, "skip", "Skip the failed or rejected step of a paused run", "resume", CheckSkipAsync);

    /// <summary>Returns whether the <c>resume</c> directive would leave out a step, an approval or a rollback.</summary>
    internal static bool WouldResumeSkip(SessionView session) =>
        FindResumeDirective(session).Steps.Count > 0 || session.Reason is "rejected" or "rollback_failed";

    private static DirectiveView FindResumeDirective(SessionView session) =>
        session.Directives.FirstOrDefault(d => d.Directive == "resume") ?? DirectiveView.Empty;

    private static async Task<SessionView> GetPausedSessionAsync(ApiCommandContext call, long id)
    {
        var session = await BriefResponseReader.GetRunAsync(call, id);
        LockTakeoverHints.WarnIfTakenOver(call, session);
        var state = session.State;
        return state == "paused"
            ? session
            : throw new CliFailureException($"run {id} is not paused. Its state is {StateNameFormatter.FormatSessionState(state)}.");
    }

    private static async Task CheckResumeAsync(ApiCommandContext call, long id)
    {
        var session = await GetPausedSessionAsync(call, id);
        if (!WouldResumeSkip(session)) return;
        var resume = FindResumeDirective(session);
        var skipped = resume.Steps.ToHashSet();
        if (session.Reason == "rejected" || session.Steps.Any(s => s.Reason == "rejected" && skipped.Contains(s.StepNumber)))
            throw new CliFailureException(
                $"run {id} was not resumed, because that would skip a rejected step.\n"
                    + $"  To request approval again: {CliExecutable.Name} run retry {id}\n  To skip the step: {CliExecutable.Name} run skip {id}");
        call.Printer.PrintStatus($"Resuming will {resume.Effect}.");
        if (call.IsInteractive && !await TerminalPrompt.ConfirmAsync(call.Context, "Continue?", call.CancellationToken))
            throw new CliFailureException($"run {id} was not resumed. To run the step again: {CliExecutable.Name} run retry {id}");
    }

    private static async Task CheckSkipAsync(ApiCommandContext call, long id)
    {
        var session = await GetPausedSessionAsync(call, id);
        if (!WouldResumeSkip(session))
            throw new CliFailureException(
                string.Join("\n  ", NextActionFormatter.FormatNextActions(session).Prepend($"run {id} has no failed or rejected step to skip.")));
    }

    private static async Task WarnBeforeRetryAsync(ApiCommandContext call, long id)
    {
        try
        {
            var run = await BriefResponseReader.GetRunAsync(call, id);
            LockTakeoverHints.WarnIfTakenOver(call, run);
            if (run.RunbookId is Actors.Runbooks.AdHocCommand.RunbookId or Sessions.PlannedUndo.RunbookId) return;
            var latest = await call.Client.Runbooks[run.RunbookId].GetAsync(call.CancellationToken);
            if (latest.Version <= run.RunbookVersion) return;
            call.Printer.PrintStatus($"warning: run {id} keeps version {run.RunbookVersion} of {run.RunbookId}. "
                + $"To use version {latest.Version}, cancel the run and start a new one");
        }
        catch (Exception error) when (error is CliFailureException or CavraException)
        {
            // The request that follows reports any problem with the run.
        }
    }
}
