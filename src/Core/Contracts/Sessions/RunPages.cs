using Cavra.Actors.Approvals;

namespace Cavra.Actors.Sessions;

/// <summary>Selects a page of a run's steps or hosts.</summary>
[GenerateSerializer, Alias("cavra.run-page-query"), Immutable]
public sealed record RunPageQuery
{
    /// <summary>The position in the unfiltered list at which the page starts, counted from 1. For steps, this is the step number.</summary>
    [Id(0)] public int From { get; init; } = 1;
    [Id(1)] public int Limit { get; init; } = 50;
    [Id(2)] public StepState? State { get; init; }

    /// <summary>A host name that must match exactly.</summary>
    [Id(3)] public string? Host { get; init; }

    /// <summary>Text to search for, ignoring case.</summary>
    [Id(4)] public string? Text { get; init; }
}

/// <summary>A page of a run's steps.</summary>
/// <param name="Items">The steps, in plan order.</param>
/// <param name="NextCursor">The cursor of the next page, or null on the last page.</param>
/// <param name="Total">The number of steps in the run that match the filters.</param>
/// <param name="Approvals">The latest approval of each step on this page.</param>
[GenerateSerializer, Alias("cavra.step-page"), Immutable]
public sealed record StepPage(ImmutableArray<StepView> Items, string? NextCursor, int Total, ImmutableArray<ApprovalView> Approvals);

/// <summary>A page of a run's hosts.</summary>
/// <param name="Items">The hosts, in the order in which the run reaches them.</param>
/// <param name="NextCursor">The cursor of the next page, or null on the last page.</param>
/// <param name="Total">The number of hosts in the run that match the filters.</param>
[GenerateSerializer, Alias("cavra.run-host-page"), Immutable]
public sealed record RunHostPage(ImmutableArray<RunHost> Items, string? NextCursor, int Total);

/// <summary>A page of one step's results by host.</summary>
/// <param name="Items">The results, in the order in which the step starts on the hosts.</param>
/// <param name="NextCursor">The cursor of the next page, or null on the last page.</param>
/// <param name="Total">The number of the step's hosts that match the filters.</param>
[GenerateSerializer, Alias("cavra.step-host-page"), Immutable]
public sealed record StepHostPage(ImmutableArray<HostProgress> Items, string? NextCursor, int Total);

/// <summary>The state of a session at one event. Each method builds only the part that it returns.</summary>
public interface ISessionSnapshot
{
    /// <summary>Builds the brief form, whose size does not depend on the number of steps or hosts.</summary>
    SessionView BuildBriefView();

    StepPage ListSteps(RunPageQuery query);

    RunHostPage ListHosts(RunPageQuery query);

    /// <summary>Lists a step's results by host. The page is empty if the step does not exist.</summary>
    StepHostPage ListStepHosts(int stepNumber, RunPageQuery query);

    RemainingWork BuildRemainingWork();
}

/// <summary>The unfinished part of a run.</summary>
/// <param name="Steps">The steps that have not started.</param>
/// <param name="IsWithdrawable">Whether the run has not started a change, and is waiting or has a change or an approval ahead.</param>
public sealed record RemainingWork(SessionPlan Plan, ImmutableArray<PlannedStep> Steps, bool IsWithdrawable, bool HasStartedChange);
