using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Simulates the steps before a previewed one. A step that the login user cannot inspect affects only steps that share its paths.</summary>
internal sealed class EarlierStepSimulator(FileOperationSimulator simulator)
{
    private readonly List<(string Path, PreviewException Cause)> _unknown = [];

    internal bool HasUnknownPaths => _unknown.Count > 0;

    internal async Task ApplyAsync(PlannedStep step, CancellationToken cancellationToken)
    {
        try
        {
            ThrowIfPathsAreUnknown(step);
            await simulator.ApplyAsync(HostCommandAnalyzer.Analyze(step, step.Command).Operations, cancellationToken);
        }
        // A queue can continue after a line has failed.
        catch (PreviewException error) when (error.IsInaccessible || step.Terminal?.Line is not null)
        {
            _unknown.AddRange(ListPaths(step).Select(path => (path, error)));
        }
    }

    internal void ThrowIfPathsAreUnknown(PlannedStep step)
    {
        foreach (var (unknown, cause) in _unknown)
        {
            if (ListPaths(step).Any(path => path.StartsWith(unknown, StringComparison.Ordinal) || unknown.StartsWith(path, StringComparison.Ordinal)))
                throw cause;
        }
    }

    // The final slash makes a prefix mean the same path or a parent directory.
    private static IEnumerable<string> ListPaths(PlannedStep step) => (step.HostChange?.Items ?? [])
        .SelectMany(item => new[] { item.Target, item.Source }).Where(path => path.StartsWith('/'))
        .Select(path => HostPaths.RemoveParents(path).TrimEnd('/') + "/");
}
