using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks;

/// <summary>Where a proposal stands.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<ProposalState>))]
public enum ProposalState
{
    /// <summary>Waits for an admin.</summary>
    Open,

    /// <summary>What it asks for is done: the runbook is stored, the policy in force.</summary>
    Accepted,

    /// <summary>Not wanted.</summary>
    Declined,
}

/// <summary>A runbook, or a new version of one, that somebody who may not store it suggests.</summary>
public sealed record RunbookProposal
{
    /// <summary>Longest text.</summary>
    public const int MaxSource = 256 * 1024;

    /// <summary>Most that wait in a tenant at a time.</summary>
    public const int MaxOpen = 100;

    /// <summary>Its id.</summary>
    public required string ProposalId { get; init; }

    /// <summary>The runbook that it is for.</summary>
    public required string RunbookId { get; init; }

    /// <summary>The text, in YAML.</summary>
    public required string Source { get; init; }

    /// <summary>Why, in the proposer's own words.</summary>
    public required string Reason { get; init; }

    /// <summary>Who proposed it.</summary>
    public required string ProposedBy { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset ProposedAt { get; init; }

    /// <summary>Where it stands.</summary>
    public ProposalState State { get; init; }

    /// <summary>Who accepted or declined it.</summary>
    public string? DecidedBy { get; init; }

    /// <summary>When.</summary>
    public DateTimeOffset? DecidedAt { get; init; }

    /// <summary>What that person said.</summary>
    public string? Notes { get; init; }
}

/// <summary>Proposals, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface IRunbookProposals
{
    /// <summary>A page, the newest first.</summary>
    /// <param name="state">Only those in this state.</param>
    Task<Page<RunbookProposal>> List(TenantId tenant, ProposalState? state, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>One; null when there is none.</summary>
    Task<RunbookProposal?> Find(TenantId tenant, string id, CancellationToken cancellationToken);

    /// <summary>Keeps a new one; false when as many wait as may.</summary>
    Task<bool> Add(RunbookProposal proposal, AuditEntry audit);

    /// <summary>Keeps what was decided; false when it was decided before.</summary>
    Task<bool> Decide(RunbookProposal decided, AuditEntry audit);
}
