using Cavra.Actors.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>What callers get in place of the output of a step with <see cref="PlannedStep.HasPrivateOutput"/>.</summary>
public static class PrivateOutput
{
    public const string Notice = "This output is private. Only " + Readers + " can read it.";

    private const string Readers = "the run's requester, approvers and auditors";

    public static Refusal OutputRefusal { get; } = Refusal.Create(ApiError.OutputPrivate, Notice);

    public static Refusal FileRefusal { get; } = Refusal.Create(ApiError.OutputPrivate, $"This file is private. Only {Readers} can download it.");

    public static Refusal DocumentRefusal { get; } = Refusal.Create(ApiError.OutputPrivate, $"Only {Readers} can read what the command was given.");

    public static Refusal EvidenceRefusal { get; } =
        Refusal.Create(ApiError.OutputPrivate, "This run has private output. Ask its requester or an auditor to export the evidence.");

    /// <summary>Returns whether the stored payload of an output event is private. Quotes in the output itself are escaped.</summary>
    public static bool IsInPayload(string payload) => payload.Contains("\"is_private\":true", StringComparison.Ordinal);

    public static StepOutputView Withhold(StepOutputView output) => output with { StdoutTail = "", StderrTail = Notice + "\n", IsWithheld = true };

    /// <summary>A withheld preview counts as incomplete, so that nobody can approve it from a chat message.</summary>
    public static ApprovalItem Withhold(ApprovalItem item)
    {
        if (item.Findings is not { } findings)
            return item;
        var steps = findings.Steps.Select(step => step.IsPrivate ? step with { Output = Notice, HasMore = step.IsPreview } : step);
        return item with { Findings = findings with { Steps = [.. steps] } };
    }
}
