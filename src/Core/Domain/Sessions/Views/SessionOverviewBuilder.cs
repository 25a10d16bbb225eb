using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the <see cref="SessionOverview"/> that is stored for a large session.</summary>
internal static class SessionOverviewBuilder
{
    /// <summary>
    /// Identifies the code that builds overviews. An overview from a different build is ignored, because its content or format may differ.
    /// </summary>
    public static string BuildId { get; } = $"{typeof(Session).Module.ModuleVersionId:N}{typeof(SessionView).Module.ModuleVersionId:N}";

    /// <summary>
    /// Returns whether to store an overview of this state. A session that is running steps stays in memory and does not need one. Sessions
    /// with shell state never get one, because their views contain values that must be stored encrypted.
    /// </summary>
    public static bool ShouldStore(Session session) =>
        session.State is not (SessionState.Executing or SessionState.Rollback)
        && SessionSnapshot.IsLargeRun(session.Plan)
        && session.Plan.Steps.All(s => s.Terminal is null);

    /// <summary>Builds the brief form, and the pages on which the console can open: those of the current step and the last failure.</summary>
    public static SessionOverview BuildOverview(Session session)
    {
        var snapshot = new SessionSnapshot(session);
        var view = snapshot.BuildBriefView();
        int?[] steps = [view.CurrentStep ?? 1, view.Steps.LastOrDefault(s => s.Reason is not null)?.StepNumber];
        var pageStarts = steps.OfType<int>().Select(step => step - ((step - 1) % SessionOverview.PageSize)).Distinct();
        return new(view, [.. pageStarts.Select(start => snapshot.ListSteps(new() { From = start, Limit = SessionOverview.PageSize }))]);
    }
}
