using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Queries;

/// <summary>Runs that were requested, with what policy can judge them by. Read in bulk: no grain wakes. Tenant-scoped.</summary>
public interface IPastRuns
{
    /// <summary>The next runs by number that were requested since a moment.</summary>
    Task<ImmutableArray<PastRun>> Page(TenantId tenant, DateTimeOffset since, SessionId after, int limit, CancellationToken cancellationToken);

    /// <summary>Plans by their digests.</summary>
    Task<IReadOnlyDictionary<string, SessionPlan>> Plans(TenantId tenant, IReadOnlyList<string> digests, CancellationToken cancellationToken);
}

/// <summary>A run as policy sees it.</summary>
/// <param name="SessionId">Its number.</param>
/// <param name="TicketId">Its ticket.</param>
/// <param name="RequestedBy">Who requested it.</param>
/// <param name="Owner">The person behind a service account.</param>
/// <param name="At">When.</param>
/// <param name="PlanDigest">Its plan.</param>
/// <param name="Facts">What was recorded for policy, <see cref="RunFacts"/> as JSON: mostly the same text for many runs. Null for runs of earlier releases.</param>
public sealed record PastRun(
    SessionId SessionId, string TicketId, string RequestedBy, string? Owner, DateTimeOffset At, string PlanDigest, string? Facts);

/// <summary>What another policy file would have said of past runs, compared with the one in force.</summary>
public sealed record PolicyTrialReport
{
    /// <summary>Runs requested since then were judged.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>How many.</summary>
    public required int Runs { get; init; }

    /// <summary>Runs that lack a fact which a requirement asks for; they count nowhere else.</summary>
    public required int Unknown { get; init; }

    /// <summary>Whether all runs since then were judged; false when there were more than the limit.</summary>
    public required bool Complete { get; init; }

    /// <summary>What would be different, by effect and rule, the strictest first.</summary>
    public required ImmutableArray<PolicyTrialChange> Changes { get; init; }

    /// <summary>The tried file's requirements whose condition held for no run, or for each: mostly a mistake.</summary>
    public required ImmutableArray<PolicyTrialCondition> Doubtful { get; init; }
}

/// <summary>A condition that told no run from another.</summary>
/// <param name="Requirement">Its requirement.</param>
/// <param name="Held">For how many runs it held.</param>
/// <param name="Runs">How many runs it was asked about.</param>
public sealed record PolicyTrialCondition(string Requirement, int Held, int Runs);

/// <summary>Runs for which one rule would make the same difference.</summary>
/// <param name="Effect">The difference.</param>
/// <param name="People">How many people would have to agree.</param>
/// <param name="Rule">The rule that makes it.</param>
/// <param name="Runs">How many runs.</param>
/// <param name="Examples">The newest of them.</param>
public sealed record PolicyTrialChange(PolicyTrialEffect Effect, int People, string Rule, int Runs, ImmutableArray<PolicyTrialRun> Examples);

/// <summary>A run that would have gone another way.</summary>
public sealed record PolicyTrialRun(SessionId SessionId, string TicketId);

/// <summary>What another policy file changes for a run.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<PolicyTrialEffect>))]
public enum PolicyTrialEffect
{
    /// <summary>It could not run.</summary>
    Denied,

    /// <summary>More people would have to agree.</summary>
    MorePeople,

    /// <summary>Fewer people would have to agree.</summary>
    FewerPeople,

    /// <summary>Nobody would be asked any more.</summary>
    Nobody,

    /// <summary>It could run, which the rules in force deny by now.</summary>
    Allowed,
}
