using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Hosts.Operations.HostOperationKind;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Tells a host how the command uses each planned item, so that it can tell the command's changes from those of other programs.</summary>
internal sealed class HostUseHints
{
    private const string ChangesContent = "c";
    private const string Appends = "p";
    private const string Overwrites = "w";
    private const string ChangesAttributes = "a";
    private const string MovesAway = "m";
    private const string ReceivesMove = "d";
    private const string ReceivesLink = "l";
    private const string Replaces = "r";
    private const string Removes = "x";
    private const string StopsFirst = "s";

    private readonly List<string> _hints = [];

    internal HostUseHints(PlannedHostChange change, HostCommandEffects effects)
    {
        var uses = new Queue<(HostChangeItem Item, string Hint)>(effects.Operations
            .Where(operation => operation.Kind != EnterDirectory)
            .SelectMany(operation => HostChangeItems.ListSaved(operation).Zip(ListHints(operation, change))));
        foreach (var item in change.Items)
        {
            var isKnown = uses.TryPeek(out var next) && next.Item == item;
            _hints.Add(isKnown ? uses.Dequeue().Hint : ChangesContent);
        }

        ShouldQuiesce = _hints.Contains(StopsFirst) && change.Items.Any(item => item.IsChangedPath);
    }

    /// <summary>Whether the command begins by stopping services, so that its files must be saved after that.</summary>
    internal bool ShouldQuiesce { get; }

    /// <summary>One hint for each item. The last one keeps the text from being empty.</summary>
    internal string Text => string.Join(',', _hints.Append(ChangesContent));

    private static string[] ListHints(HostOperation operation, PlannedHostChange change) => operation.Kind switch
    {
        Service when operation.IsLeadingStop && operation.Account == change.Account => [StopsFirst],
        Checkout when operation.Checkout is { } request => [request.ToHint()],
        _ when change.IsPartial => [ChangesContent, ChangesContent],
        Write when operation.Content is { Files: [], Filters: [] } content => [FormatWrite(operation, content.Text)],
        Write when operation.Has("a") => [Appends],
        Edit when operation.Name.Length > 0 => [MovesAway, ReceivesMove],
        Edit or Install or Symlink => [Replaces],
        Remove => [Removes],
        Move => [MovesAway, ReceivesMove],
        HardLink => [ChangesAttributes, ReceivesLink],
        MakeDirectory or Touch or ChangeMode or ChangeOwner => [ChangesAttributes],
        _ => [ChangesContent],
    };

    /// <summary>Adds the number of bytes, so that a larger file reveals another writer.</summary>
    private static string FormatWrite(HostOperation operation, string text)
    {
        var letter = operation.Has("a") ? Appends : Overwrites;
        return FormattableString.Invariant($"{letter}{Encoding.UTF8.GetByteCount(text)}");
    }
}
