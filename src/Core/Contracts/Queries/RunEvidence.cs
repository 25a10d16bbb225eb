using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>
/// The data from which a run's evidence bundle is written. The sequences are either in memory or read from the database on demand.
/// </summary>
public sealed record RunEvidence
{
    public required EvidenceHead Head { get; init; }

    /// <summary>The run's state at the chain head, with output tails.</summary>
    public required SessionView View { get; init; }

    public required IReadOnlyList<ApprovalItem> Approvals { get; init; }

    public required IReadOnlyList<RunComment> Comments { get; init; }

    /// <summary>The break-glass request that the run used, including its later review.</summary>
    public required BreakGlassItem? BreakGlass { get; init; }

    /// <summary>The plan that the run was started with, as the UTF-8 JSON text that was stored.</summary>
    public required IAsyncEnumerable<ReadOnlyMemory<byte>> PlanChunks { get; init; }

    /// <summary>The events up to the chain head, oldest first.</summary>
    public required IAsyncEnumerable<ImmutableArray<StoredEvent>> EventPages { get; init; }

    /// <summary>The run's credential leases, newest first.</summary>
    public required IAsyncEnumerable<CredentialLease> Leases { get; init; }

    /// <summary>Returns the output for a step number and a stream (<c>stdout</c> or <c>stderr</c>).</summary>
    public required Func<int, string, IAsyncEnumerable<ReadOnlyMemory<byte>>> ReadOutput { get; init; }
}

/// <summary>A run without its steps and approvals.</summary>
/// <param name="EvidenceBytes">The approximate size of the run's stored evidence, or null if the run has too many events to measure.</param>
public sealed record SizedSession(SessionView Session, long? EvidenceBytes);
