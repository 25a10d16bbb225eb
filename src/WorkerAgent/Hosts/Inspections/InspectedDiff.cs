using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>The diff of an inspection, or the reason why there is none.</summary>
/// <param name="Problem">Why the diff could not be calculated. It can contain sizes and times, so an approval does not cover it.</param>
/// <param name="IsPrivate">Whether only approvers may see the diff or the problem.</param>
internal sealed record InspectedDiff(HostPreview? Preview, PreviewException? Problem, bool IsPrivate)
{
    internal bool IsEstimate { get; init; }

    internal string ComparedText => Preview?.Text ?? $"{HostPreview.NoDiffText}\n";

    internal string Text => (IsEstimate ? Preview?.EstimatedText : Preview?.Text)
        ?? $"{HostPreview.NoDiffText} ({Problem!.Message.ReplaceLineEndings(" ")})\n";

    /// <summary>Everyone sees this, so it must not depend on private content, as the exit code of sed can.</summary>
    internal bool HasGap => !IsPrivate && Preview is not { After: not null, HasUnknownContent: false };

    internal static async Task<InspectedDiff> CalculateAsync(
        HostReport report, CommandInvocation invocation, PreviewContentReader contents, CancellationToken cancellationToken)
    {
        if (report.HasFailed)
            return new(null, new("the host was not checked"), IsPrivate: false);
        var isPrivate = false;
        try
        {
            var calculator = new HostPreviewCalculator(report, invocation.Step, invocation.Host!);
            isPrivate = calculator.IsPrivate;
            if (report.GetValue("nodiff") is { } problem)
                return new(null, new(problem), isPrivate);
            return new(await calculator.CalculateAsync(contents, cancellationToken), null, isPrivate);
        }
        catch (PreviewException error)
        {
            return new(null, error, isPrivate);
        }
    }
}
