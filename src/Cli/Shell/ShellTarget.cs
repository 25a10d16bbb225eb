using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The options of a shell that apply to all of its runs.</summary>
internal sealed record ShellSettings(string Target, string? Ticket, string? Environment, string? Reason, string? Timeout);

/// <summary>Interprets the lines that are typed for hosts or for a database.</summary>
internal abstract class ShellTarget
{
    protected ShellTarget(ShellSettings settings)
    {
        Settings = settings;
        Submitter = new(settings.Ticket, settings.Environment);
        Runner = new(Submitter, settings.Reason);
    }

    internal ShellSettings Settings { get; }

    internal CommandSubmitter Submitter { get; }

    internal ShellRunner Runner { get; }

    /// <param name="queueStatus">Text to show before the prompt's last character.</param>
    internal abstract string FormatPrompt(string queueStatus);

    /// <summary>Returns false if the text needs another line.</summary>
    internal abstract bool IsComplete(string text);

    /// <summary>Runs a read, or adds a change to the queue. Returns the exit code.</summary>
    internal abstract Task<int> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue);

    /// <summary>Prepares text for the queue, even if it only reads.</summary>
    internal abstract QueuedChange CreateChange(string text);

    protected async Task<int> EnqueueAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        await queue.AddAsync(call, CreateChange(text));
        return ExitCodes.Ok;
    }
}
