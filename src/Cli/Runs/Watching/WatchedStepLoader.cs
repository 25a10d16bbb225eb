using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Loads the names and hosts of a large run's steps as the watch reaches them, because the brief form lists only a few steps.</summary>
internal sealed class WatchedStepLoader(ApiCommandContext call, WatchedSession run)
{
    private const int PageSize = 100;

    // The live view also shows the steps before and after the current one.
    private const int NeighborCount = 40;
    private readonly HashSet<int> _requestedPages = [];

    internal async Task LoadStepsAroundAsync(long stepNumber)
    {
        if (!run.IsExcerpt || call.Printer.IsJson) return;
        var first = Math.Max(stepNumber - NeighborCount, 1);
        var last = Math.Min(stepNumber + NeighborCount, run.StepCount);
        for (var page = (int)(first - 1) / PageSize; page <= (last - 1) / PageSize; page++)
        {
            if (!_requestedPages.Add(page)) continue;
            try
            {
                var steps = await call.Client.Executions[run.Id].Steps.GetAsync(
                    new() { From = (page * PageSize) + 1, Limit = PageSize }, call.CancellationToken);
                run.AddStepDetails(steps.Items);
            }
            catch (CliFailureException e) when (e is not LoginRequiredException)
            {
                // Keep watching. The events of these steps are shown with the step number only.
            }
        }
    }
}
