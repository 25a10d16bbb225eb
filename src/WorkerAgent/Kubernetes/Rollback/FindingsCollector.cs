using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Collects how much of a command, or of its dry run, an undo can take back.</summary>
internal sealed class FindingsCollector
{
    private const int MaxListed = 3;
    private const int MaxItemLength = 300;

    private readonly List<string> _losses = [];
    private readonly Dictionary<long, string?> _keptNamesByPosition = [];

    internal void AddLoss(string reason)
    {
        if (_losses.Count <= MaxListed && !_losses.Contains(reason))
            _losses.Add(reason);
    }

    /// <summary>Adds or replaces the change at a position.</summary>
    internal void Set(long position, ObjectChange change) => _keptNamesByPosition[position] = change.IsKept ? change.ToString() : null;

    internal void Add(ObjectChange change) => Set(_keptNamesByPosition.Count, change);

    internal void Remove(long position) => _keptNamesByPosition.Remove(position);

    internal ChangeFindings ToFindings(Func<string, string> mask) => new()
    {
        HasSaved = _keptNamesByPosition.ContainsValue(null),
        Loss = Join(_losses.ConvertAll(loss => mask(loss)), "; "),
        Kept = Join([.. _keptNamesByPosition.Values.OfType<string>().Select(mask)], ", "),
    };

    private static string? Join(List<string> items, string separator)
    {
        if (items.Count == 0)
            return null;
        var text = string.Join(separator, items.Take(MaxListed).Select(item => item[..Math.Min(item.Length, MaxItemLength)]));
        return items.Count > MaxListed ? text + " and more" : text;
    }
}
