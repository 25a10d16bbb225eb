using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grants;

/// <summary>An approval that also covers later runs, for a limited time.</summary>
[GenerateSerializer, Alias("cavra.grant"), Immutable]
public sealed record Grant
{
    public const int DefaultSeconds = 3600;

    public const int MaxSeconds = 4 * 3600;

    /// <summary>The ID of the rule that approves a step under a grant.</summary>
    public const string RuleId = "auto.grant";

    /// <summary>The ID of the rule that says why a standing approval does not cover a run.</summary>
    public const string NotCoveredRuleId = "grant.not-covered";

    /// <summary>The ID of the rule that tells approvers what a standing approval covers.</summary>
    public const string RequestRuleId = "grant.request";

    /// <summary>The ID of the rule that tells the approvers of future runs about a requirement that denies them now.</summary>
    public const string DeniedNowRuleId = "grant.denied-now";

    /// <summary>Starts the ticket of a run that asks for the hosts that a standing approval does not cover.</summary>
    public const string DeferredTicketPrefix = GeneratedTicket.Prefix + "uncovered-";

    /// <summary>The <c>Prefer</c> value with which an edit is refused if it would end a standing approval.</summary>
    public const string KeepPreference = "keep-grants";

    /// <summary>The grant's ID.</summary>
    [Id(0)] public required string GrantId { get; init; }

    /// <summary>What the grant covers.</summary>
    [Id(1)] public required GrantScope Scope { get; init; }

    /// <summary>The run that asked for the grant.</summary>
    [Id(2)] public required SessionId SessionId { get; init; }

    /// <summary>The votes that gave the grant.</summary>
    [Id(3)] public required ImmutableArray<ApprovalVote> Votes { get; init; }

    /// <summary>When the request was approved.</summary>
    [Id(4)] public required DateTimeOffset GrantedAt { get; init; }

    /// <summary>When the grant expires.</summary>
    [Id(5)] public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The approver who revoked the grant.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RevokedBy { get; init; }

    /// <summary>When the grant was revoked.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? RevokedAt { get; init; }

    /// <summary>The current state. Absent in a run's record of the grant.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantState? State { get; init; }

    /// <summary>The uses of a standing approval. Absent in a run's record of the grant.</summary>
    [Id(330), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantUses? Uses { get; init; }

    /// <summary>Why the grant stopped by itself.</summary>
    [Id(331), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantStop? Stop { get; init; }

    /// <summary>When the notification about its expiry was sent.</summary>
    [Id(332), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? RemindedAt { get; init; }

    /// <summary>The hosts on which a change has failed. The grant still covers the others.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<SuspendedHost> SuspendedHosts { get; init; }

    /// <summary>The runs whose approvers resumed the grant or added hosts to it. Their votes are included in <c>votes</c>.</summary>
    [Id(561), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<SessionId> ExtendedIn { get; init; }

    /// <summary>The number of changes to the stored grant.</summary>
    [Id(349), JsonIgnore] public int Version { get; init; }

    /// <summary>Returns the grant that an approval gives, or null unless every voter agreed to one. The shortest period applies.</summary>
    public static Grant? FromApproval(Approval approval)
    {
        if (WindowGrantFactory.Create(approval) is { } forWindow) return forWindow;
        var scope = approval.Votes.All(vote => vote.ExtendsGrant) ? approval.Request.GrantExtension : approval.Request.GrantScope;
        if (scope is not { Extends: null } || approval is not { State: ApprovalState.Approved, ResolvedAt: { } approvedAt, Votes: [_, ..] })
            return null;
        var seconds = approval.Votes.Min(vote => vote.GrantSeconds ?? scope.Runs?.Seconds ?? 0);
        if (seconds == 0) return null;
        return new()
        {
            GrantId = GetIdFor(approval),
            Scope = scope,
            SessionId = approval.Request.Session,
            Votes = [.. approval.Votes.Select(vote => vote with { Mark = null })],
            GrantedAt = approvedAt,
            ExpiresAt = approvedAt.AddSeconds(seconds),
        };
    }

    internal static string GetIdFor(Approval approval) => approval.Id.Value.Replace("appr-", "grant-", StringComparison.Ordinal);

    public GrantState GetState(DateTimeOffset now, string policyRevision)
    {
        if (RevokedAt is not null) return GrantState.Revoked;
        if (!IsInPeriod(now)) return GrantState.Expired;
        if (Stop is not null) return Stop.State;
        return Scope.Kind != GrantKind.Reads || Scope.PolicyRevision == policyRevision ? GrantState.Active : GrantState.Suspended;
    }

    /// <summary>Returns whether the grant has neither expired, stopped nor been revoked.</summary>
    public bool IsInForce(DateTimeOffset now) => GetState(now, Scope.PolicyRevision) == GrantState.Active;

    /// <summary>Returns a standing approval's uses, without those that have left the period of its rate limit.</summary>
    public GrantUses GetUses(DateTimeOffset now)
    {
        var since = now.AddSeconds(-Scope.Runs!.PerSeconds);
        if (Uses is null) return new(0, []);
        return Uses with { Recent = Uses.Recent.RemoveAll(use => use.At <= since || ClockCorrection.IsFarAhead(use.At, now)) };
    }

    /// <summary>Returns whether the grant is in force, or approvers can resume it.</summary>
    public bool CanApply(DateTimeOffset now) => RevokedAt is null && IsInPeriod(now) && Stop is null or { CanResume: true };

    // A grant that was issued while the clock was far ahead would outlast the duration that was approved.
    private bool IsInPeriod(DateTimeOffset now) => now < ExpiresAt && !ClockCorrection.IsFarAhead(GrantedAt, now);

    public SuspendedHost? FindSuspension(string host) => SuspendedHosts.IsDefault ? null : SuspendedHosts.FirstOrDefault(entry => entry.Host == host);

    public string Describe() =>
        $"{GrantId} from {FormatVoters()}: {Scope.Summary} until {WireTimeFormatter.FormatTimestamp(ExpiresAt)}";

    private string FormatVoters() => string.Join(", ", Votes.Select(vote => vote.By + ApprovalAuthorityFormatter.FormatBasisSuffix(vote)));
}

/// <summary>The state of a grant.</summary>
[GenerateSerializer, Alias("cavra.grant-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<GrantState>))]
public enum GrantState
{
    /// <summary>The grant approves the runs that it covers.</summary>
    Active,

    /// <summary>A run failed or was rolled back, a backup was restored, or the policy changed.</summary>
    Suspended,

    /// <summary>The grant's time is over.</summary>
    Expired,

    /// <summary>An approver ended the grant.</summary>
    Revoked,

    /// <summary>Something that the grant binds has changed, or a newer grant replaced it.</summary>
    Ended,
}
