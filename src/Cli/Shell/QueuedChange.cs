using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Shell;

/// <summary>A line, edit or upload that has not run yet.</summary>
internal sealed class QueuedChange(string label, CommandOfHandRequest request)
{
    internal string Label { get; set; } = label;

    internal CommandOfHandRequest Request { get; set; } = request;

    /// <summary>Whether it can be undone, in the words that approvers will see.</summary>
    internal string Effect { get; set; } = "";

    /// <summary>Whether it destroys data itself. On a shared connection, its plan is that of the whole queue.</summary>
    internal bool DestroysData => Plan.Effect.DestroysData && (Sql is null || SqlDataLossDetector.DestroysData(Sql.Text, Sql.Engine));

    internal PendingEdit? Edit { get; init; }

    internal PreparedUpload? Upload { get; init; }

    /// <summary>The local file for what the entry downloads.</summary>
    internal string? Destination { get; init; }

    internal QueuedSql? Sql { get; set; }

    /// <summary>Null for SQL and for a cluster.</summary>
    internal UserShell? Shell { get; init; }

    /// <summary>The value of <c>$?</c>, unless it comes from the previous entry.</summary>
    internal int? Status { get; set; }

    /// <summary>The server's plan for the entry in its queue.</summary>
    internal PreviewStep Plan { get; set; } = PreviewStep.Empty;

    /// <summary>Whether it only sets state, and waits for the next line because it is not worth an approval of its own.</summary>
    internal bool IsDeferred { get; set; }

    internal static CommandOfHandRequest Combine(IReadOnlyList<QueuedChange> changes)
    {
        var combined = new CommandOfHandRequest();
        changes[0].Request.CopyTo(combined);
        combined.Shell = changes[0].Shell?.ToRequest(changes[0].Status);
        combined.Diff = true;
        if (QueuedSql.ShareConnection(changes))
        {
            combined.Command = SqlScript.JoinStatements(QueuedSql.ListSent(changes).Select(sent => sent.Text), changes[0].Sql!.Engine);
            combined.Rollback = changes[^1].Request.Rollback;
            combined.NoRollback = combined.Rollback is null ? changes.Max(change => change.Request.NoRollback) : null;
        }
        else if (changes.Count > 1)
        {
            combined.Then = [.. changes.Skip(1).Select(change => change.ToFollowUp())];
        }
        return combined;
    }

    internal QueuedChange CopyFor(List<string> hosts)
    {
        var copy = (QueuedChange)MemberwiseClone();
        copy.Request = new();
        Request.CopyTo(copy.Request);
        copy.Request.Hosts = hosts;
        return copy;
    }

    private CommandOfHandRequestThenItem ToFollowUp()
    {
        var item = new CommandOfHandRequestThenItem();
        Request.CopyTo(item);
        if (Shell is not null)
        {
            var shell = new CommandOfHandRequestThenItemShell();
            Shell.ToRequest(Status).CopyTo(shell);
            item.Shell = shell;
        }
        return item;
    }
}
