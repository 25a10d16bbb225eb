using Cavra.Actors.Application.Registries;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Evidence;

/// <summary>The results of the audit controls for a time range.</summary>
/// <param name="Problems">Why the evidence failed verification. If there are problems, no controls are reported.</param>
/// <param name="Controls">The result of each control.</param>
public sealed record ControlReport(ImmutableArray<string> Problems, ImmutableArray<ControlSummary> Controls);

/// <summary>The result of one audit control.</summary>
/// <param name="Name">The control's name in <c>cavra evidence control</c>.</param>
/// <param name="Question">The audit question that the control answers.</param>
/// <param name="Passed">Whether all evidence was read and the control held for every item.</param>
/// <param name="Runs">The number of runs that were examined.</param>
/// <param name="Checked">The number of items, such as changes or emergencies, that the control applies to.</param>
/// <param name="ExceptionCount">The number of items that violate the control or cannot be decided.</param>
/// <param name="Exceptions">The first 100 of those items.</param>
/// <param name="Notes">What the control does not cover, and which evidence could not be read.</param>
public sealed record ControlSummary(
    string Name, string Question, bool Passed, int Runs, int Checked, int ExceptionCount, ImmutableArray<ControlViolation> Exceptions,
    ImmutableArray<string> Notes);

/// <summary>An item that violates an audit control, or for which the evidence is insufficient.</summary>
/// <param name="SessionId">The run, or null if the item is not a run.</param>
/// <param name="TicketId">The item's ticket.</param>
/// <param name="RequestedBy">Who requested the change.</param>
/// <param name="At">When the change was requested.</param>
/// <param name="Reason">Why the control did not hold.</param>
public sealed record ControlViolation(long? SessionId, string TicketId, string RequestedBy, DateTimeOffset At, string Reason);

/// <summary>
/// Checks the audit controls for a time range. It builds the same signed archive that an auditor downloads and checks it with the same code
/// as <c>cavra evidence control</c>, so both give the same answers.
/// </summary>
public sealed class AuditControlChecker(EvidenceReportBuilder builder, EvidenceKeyRing keys) : IDisposable
{
    private const int MaxListedItems = 100;
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(30);

    // A check can read thousands of runs, so each server runs one at a time.
    private readonly SemaphoreSlim _slot = new(1);

    public void Dispose() => _slot.Dispose();

    /// <param name="filter">The runs to check. It must have both a start and an end time.</param>
    public async Task<EditResult<ControlReport>> CheckAsync(
        ChangeAuthor author, SessionFilter filter, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (await builder.ValidateArchiveRequestAsync(author.Actor, filter, cancellationToken) is { } refusal) return new(null, refusal);
        if (!await _slot.WaitAsync(QueueTimeout, cancellationToken))
            return EditResult<ControlReport>.FromRefusal(ApiError.Overloaded, "Another check of the audit controls is in progress. Try again later.");
        try
        {
            await using var archive = UnlinkedTempFile.Create();
            await builder.WriteArchiveAsync(author, archive, filter, now, manifest => manifest, cancellationToken);
            return new(EvaluateArchive(archive, filter));
        }
        finally
        {
            _slot.Release();
        }
    }

    private ControlReport EvaluateArchive(FileStream archive, SessionFilter filter)
    {
        var environment = filter.Environment?.ToWireName();
        var controls = AuditControl.Factories.Select(create => create(create(null).SupportsEnvironmentFilter ? environment : null)).ToList();
        archive.Position = 0;
        var result = EvidenceVerifier.Verify(archive, keys.PublicKeys, [], new(session => controls.ForEach(c => c.ProcessSession(session))));
        if (result.Verdict != EvidenceVerdict.Intact)
            return new([.. result.Findings.Take(MaxListedItems).Select(f => $"{f.Location}: {f.Description}")], []);
        controls.ForEach(control => control.CompleteEvaluation(result));
        return new([], [.. controls.Select(Summarize)]);
    }

    private static ControlSummary Summarize(AuditControl control)
    {
        var exceptions = control.Findings.Where(f => f.Result != ControlResult.Held).ToList();
        return new(
            control.Name, control.Question, control.IsSatisfied, control.SessionCount, control.Findings.Count, exceptions.Count,
            [.. exceptions.Take(MaxListedItems).Select(f => new ControlViolation(f.SessionId, f.TicketId, f.RequestedBy, f.OccurredAt, f.Reason))],
            [
                .. control.Limitations.Select(text => $"Not covered: {text}"),
                .. control.UnreadEvidence.Take(MaxListedItems).Select(text => $"Not read: {text}"),
            ]);
    }
}
