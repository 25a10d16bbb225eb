using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Queries;

/// <summary>
/// Reads a tenant's past sessions with the data needed to evaluate policy against them. Reads in bulk from the database without activating
/// grains.
/// </summary>
public interface IPastSessionReader
{
    /// <summary>Returns the next batch of sessions requested since the given time, in ID order.</summary>
    Task<ImmutableArray<PastSession>> ListSessionsAsync(
        TenantId tenant, DateTimeOffset since, SessionId after, int limit, CancellationToken cancellationToken);

    /// <summary>Returns the plans with the given digests.</summary>
    Task<IReadOnlyDictionary<string, SessionPlan>> GetPlansByDigestAsync(
        TenantId tenant, IReadOnlyList<string> digests, CancellationToken cancellationToken);
}

/// <summary>A past session with the data needed to evaluate policy against it.</summary>
/// <param name="Owner">If a service account requested the session, the account's owner.</param>
/// <param name="Facts">
/// The recorded <see cref="RunFacts"/> as JSON, which is often identical across sessions. Null for sessions created by earlier releases.
/// </param>
public sealed record PastSession(
    SessionId SessionId, string TicketId, string RequestedBy, string? Owner, DateTimeOffset RequestedAt, string PlanDigest, string? Facts);

/// <summary>Shows how a candidate policy would have treated past runs, compared with the active policy.</summary>
public sealed record PolicyTrialReport
{
    /// <summary>The start of the evaluated period.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>The number of runs evaluated.</summary>
    public required int Runs { get; init; }

    /// <summary>The number of runs that lack a fact needed by a requirement. They are excluded from the other results.</summary>
    public required int Unknown { get; init; }

    /// <summary>Whether all runs in the period were evaluated; false if the limit was exceeded.</summary>
    public required bool Complete { get; init; }

    /// <summary>The differences, grouped by effect and rule, strictest first.</summary>
    public required ImmutableArray<PolicyTrialChange> Changes { get; init; }

    /// <summary>The candidate policy's requirements whose condition matched no runs or all runs, which usually indicates a mistake.</summary>
    public required ImmutableArray<PolicyTrialCondition> Doubtful { get; init; }
}

/// <summary>A condition that had the same result for every run.</summary>
/// <param name="Requirement">The requirement that contains the condition.</param>
/// <param name="Held">The number of runs that matched the condition.</param>
/// <param name="Runs">The number of runs evaluated against the condition.</param>
public sealed record PolicyTrialCondition(string Requirement, int Held, int Runs);

/// <summary>A group of runs that one rule would affect in the same way.</summary>
/// <param name="Effect">How the result would change.</param>
/// <param name="People">The number of approvals that would be required.</param>
/// <param name="Rule">The rule that causes the change.</param>
/// <param name="Runs">The number of affected runs.</param>
/// <param name="Examples">The most recent affected runs.</param>
public sealed record PolicyTrialChange(PolicyTrialEffect Effect, int People, string Rule, int Runs, ImmutableArray<PolicyTrialRun> Examples);

/// <summary>A run whose result would differ under the candidate policy.</summary>
public sealed record PolicyTrialRun(SessionId SessionId, string TicketId);

/// <summary>How a candidate policy would change the result for a run.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PolicyTrialEffect>))]
public enum PolicyTrialEffect
{
    /// <summary>The run would be denied.</summary>
    Denied,

    /// <summary>The run would require more approvals.</summary>
    MorePeople,

    /// <summary>The run would require fewer approvals.</summary>
    FewerPeople,

    /// <summary>The run would no longer require approval.</summary>
    Nobody,

    /// <summary>The run would be allowed, although the active policy denies it.</summary>
    Allowed,

    /// <summary>The run would ask for approval once instead of several times.</summary>
    OneApproval,

    /// <summary>The run would ask for approval several times instead of once.</summary>
    MoreApprovals,
}
