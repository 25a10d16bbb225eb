using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Retention;

/// <summary>The retention periods for runs in an environment. A null period means that the data is never removed.</summary>
/// <param name="Environment">The environment that the rule applies to.</param>
/// <param name="OutputDays">The number of days after a run ends until its output is removed.</param>
/// <param name="EventsDays">The number of days after a run ends until its events are removed.</param>
public sealed record RetentionRuleView(TargetEnvironment Environment, int? OutputDays, int? EventsDays);

/// <summary>A tenant's retention settings and progress.</summary>
/// <param name="Enabled">Whether retention removes any data.</param>
/// <param name="Rules">The retention periods for each environment.</param>
/// <param name="Holds">The number of legal holds.</param>
/// <param name="LastSweep">The last or current sweep, or null if there has been none.</param>
public sealed record RetentionStatusView(bool Enabled, ImmutableArray<RetentionRuleView> Rules, int Holds, RetentionSweep? LastSweep);

/// <summary>What the next retention sweep would do in an environment. Counts are capped at <see cref="RetentionService.MaxCounted"/>.</summary>
/// <param name="Environment">The environment that the counts apply to.</param>
/// <param name="Archive">The number of runs that would be archived.</param>
/// <param name="RemoveOutput">The number of runs whose output would be removed.</param>
/// <param name="RemoveEvents">The number of runs whose events would be removed.</param>
/// <param name="Oldest">The first runs that would be affected, oldest first.</param>
public sealed record RetentionPlanView(
    TargetEnvironment Environment, int Archive, int RemoveOutput, int RemoveEvents, ImmutableArray<DueSession> Oldest);
