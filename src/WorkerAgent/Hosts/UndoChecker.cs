using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Asks a host during a preview whether it could save the patterns and trees of the previewed step.</summary>
internal static class UndoChecker
{
    /// <summary>Returns whether the host refused a request, or the shell for it. Another attempt would end in the same way.</summary>
    internal static bool IsRefusal(HostReport report) =>
        report.HasFailed && (report.Has("error") || report.Result.Reason == StepReason.BecomeRefused);

    internal static string DescribeObstacle(HostReport refusal, CommandInvocation invocation) => refusal.Result.Reason == StepReason.BecomeRefused
        ? $"{invocation.Host!.User} may not start a shell as {invocation.Step.Planned!.HostChange!.Account}"
        : Shorten(invocation.Step.Redactor.MaskText(refusal.Result.Detail ?? ""));

    internal static string Shorten(string reason) => string.Concat(reason.ReplaceLineEndings(" ").EnumerateRunes().Take(500));

    internal static string FormatRefusal(string? reason) => $"{StepEffect.NoUndoLabel}: {reason}";

    /// <summary>Returns the warning for approvers, or null if the host has no objection.</summary>
    /// <exception cref="StepStartException">The step must not run without its rollback.</exception>
    internal static async Task<string?> FindRefusalAsync(HostScriptClient client, CancellationToken cancellationToken)
    {
        var step = client.Invocation.Step;
        if (step.Planned!.Inspection is not null || !HostChangeScript.CanCheckUndo(step.Planned, client.Invocation.Host!))
            return null;
        var owner = step.LaterSteps.First(later => later.Preview?.PreviewStepId == step.Planned!.StepId);
        var earlier = step.LaterSteps.Where(later => later.Number < owner.Number && later.HostChange is not null);
        if (UsesVacatedPath(owner, earlier))
            return null;
        var hints = new HostUseHints(owner.HostChange!, HostCommandAnalyzer.AnalyzeSaved(owner, owner.Command));
        var report = await client.CheckUndoAsync(owner.Guard is null ? hints.Text : $"{hints.Text} guarded", cancellationToken);
        if (!IsRefusal(report))
            return null;
        var refusal = step.Redactor.MaskText(FormatRefusal(report.Result.Detail)).ReplaceLineEndings(" ");
        if (owner.HostChange!.IsUndoOptional)
            return refusal;
        throw new StepStartException(
            StepReason.ExpectationFailed, $"the step has {refusal}. Give it a rollback command, or mark it as irreversible (--no-rollback)");
    }

    /// <summary>The host still has what an earlier step will move away.</summary>
    private static bool UsesVacatedPath(PlannedStep owner, IEnumerable<PlannedStep> earlier) => earlier
        .SelectMany(step => HostCommandAnalyzer.AnalyzeSaved(step, step.Command).Operations)
        .Any(operation => operation.Kind == HostOperationKind.Move && owner.HostChange!.Items.Any(item => item.Target == operation.Source));
}
