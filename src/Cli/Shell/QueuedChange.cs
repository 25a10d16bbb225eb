using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Shell;

/// <summary>A command, edit or upload that has not run yet.</summary>
internal sealed class QueuedChange(string label, CommandOfHandRequest request)
{
    internal string Label => label;

    internal CommandOfHandRequest Request { get; set; } = request;

    /// <summary>Whether it can be undone, in the words that approvers will see.</summary>
    internal string Effect { get; set; } = "";

    internal PendingEdit? Edit { get; init; }

    internal PreparedUpload? Upload { get; init; }

    internal static CommandOfHandRequest Combine(IReadOnlyList<QueuedChange> changes)
    {
        var combined = new CommandOfHandRequest();
        changes[0].Request.CopyTo(combined);
        combined.Diff = true;
        if (changes.Count > 1)
            combined.Then = [.. changes.Skip(1).Select(change => change.ToFollowUp())];
        return combined;
    }

    private CommandOfHandRequestThenItem ToFollowUp()
    {
        var item = new CommandOfHandRequestThenItem();
        Request.CopyTo(item);
        return item;
    }
}
