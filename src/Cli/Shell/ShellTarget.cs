using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The options of a shell that apply to all of its runs.</summary>
internal sealed record ShellSettings(string Target, string? Ticket, string? Environment, string? Reason, string? Timeout);

/// <summary>Interprets the lines that are typed for hosts, a cluster or a database.</summary>
internal abstract class ShellTarget
{
    protected ShellTarget(ShellSettings settings)
    {
        Settings = settings;
        Submitter = new(settings.Ticket, settings.Environment) { IsForPrompt = true };
        Runner = new(Submitter, settings.Reason);
    }

    internal ShellSettings Settings { get; }

    internal CommandSubmitter Submitter { get; }

    internal ShellRunner Runner { get; }

    /// <inheritdoc cref="LineResult.Status"/>
    internal int? Status { get; set; } = 0;

    /// <summary>Whether a read has run that a script may expect to be queued, so that its next <c>:submit</c> is no mistake.</summary>
    internal bool ExpectsEmptySubmit { get; set; }

    /// <summary>Whether any failure ends the pasted or piped input.</summary>
    internal abstract bool StopsOnError { get; }

    /// <param name="queueStatus">Text to show before the prompt's last character.</param>
    internal abstract string FormatPrompt(ChangeQueue queue, string queueStatus);

    /// <summary>Returns false if the text needs another line.</summary>
    internal abstract bool IsComplete(string text);

    /// <summary>Runs a read if nothing is queued, and otherwise adds the text to the queue.</summary>
    internal abstract Task<LineResult> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue);

    /// <summary>Adds the text to the queue, even if it only reads.</summary>
    internal abstract Task<LineResult> EnqueueAsync(ApiCommandContext call, string text, ChangeQueue queue);

    /// <summary>Returns the text as it is sent.</summary>
    internal abstract string Prepare(string text);

    /// <summary>Runs a read or submits a change, ahead of the queue.</summary>
    internal virtual async Task<LineResult> RunAloneAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        var alone = new ChangeQueue(Submitter);
        var result = await EnterAsync(call, text, alone);
        foreach (var change in alone.Items)
            alone.Print(call, change, "submitting ");
        return alone.Items.Count == 0 ? result : await Runner.SubmitAsync(call, alone, null);
    }
}
