using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Retention;

/// <summary>When runs of an environment are cut; null is never.</summary>
/// <param name="Environment">The environment.</param>
/// <param name="OutputDays">Days after the end of a run until its output is removed.</param>
/// <param name="EventsDays">Days until its events are.</param>
public sealed record RetentionRuleView(TargetEnvironment Environment, int? OutputDays, int? EventsDays);

/// <summary>What retention does in a tenant, and how far it has come.</summary>
/// <param name="Enabled">Whether anything is ever removed.</param>
/// <param name="Rules">When.</param>
/// <param name="Holds">How many legal holds there are.</param>
/// <param name="LastSweep">The last sweep, or the one that is under way; null when there was none.</param>
public sealed record RetentionStatusView(bool Enabled, ImmutableArray<RetentionRuleView> Rules, int Holds, RetentionSweep? LastSweep);

/// <summary>What the next sweep would do in an environment. Counted up to <see cref="RetentionService.MaxCounted"/>.</summary>
/// <param name="Environment">The environment.</param>
/// <param name="Archive">Runs that would be archived.</param>
/// <param name="RemoveOutput">Runs whose output would be removed.</param>
/// <param name="RemoveEvents">Runs whose events would be removed.</param>
/// <param name="Oldest">The first runs that would lose something, oldest first.</param>
public sealed record RetentionPlanView(
    TargetEnvironment Environment, int Archive, int RemoveOutput, int RemoveEvents, ImmutableArray<DueSession> Oldest);
