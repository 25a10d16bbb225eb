using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers.Channel;

/// <summary>Why the orchestrator ends a worker's channel. The worker registers, opens another, and sends again what was not acknowledged.</summary>
public static class ChannelEnds
{
    /// <summary>A later channel of the same worker.</summary>
    public const string Replaced = "replaced by a newer connection";

    /// <summary>The worker left.</summary>
    public const string Unregistered = "unregistered";

    /// <summary>Silence.</summary>
    public const string Lost = "the connection timed out";

    /// <summary>The worker's grain began anew.</summary>
    public const string Unknown = "the server no longer recognizes this connection";

    /// <summary>The worker does not read.</summary>
    public const string Full = "the send queue is full";

    /// <summary>An outage of the store.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>The host stops.</summary>
    public const string HostStops = "the server is shutting down";

    /// <summary>A binary message.</summary>
    public const string NotText = "binary messages are not supported";

    /// <summary>Malformed frames without end.</summary>
    public const string TooManyFaults = "too many malformed messages";

    /// <summary>More than a message may have.</summary>
    public const string TooLarge = "the message is too large";

    /// <summary>Every end with its WebSocket close code.</summary>
    public static ImmutableArray<ChannelEnd> All { get; } =
    [
        new(1000, Replaced, "The worker opened a new channel, or another machine is using the same certificate and name."),
        new(1000, Unregistered, "The worker unregistered."),
        new(1000, Lost, "The server received nothing from the worker for four ping intervals."),
        new(1000, Unknown, "The server restarted and no longer recognizes this channel."),
        new(1000, Full, "The worker is not reading the messages that the server sends to it."),
        new(1000, Unavailable, "The server could not store the worker's reports for one minute."),
        new(1001, HostStops, "This server is shutting down. The worker can reconnect to another server immediately."),
        new(1003, NotText, "The worker sent a binary message."),
        new(1008, TooManyFaults, "The worker sent more than 100 malformed messages on this connection."),
        new(1008, ApiError.WorkerNotRegistered, "The worker unregistered or never registered."),
        new(1009, TooLarge, "A message exceeded the size limit of 1 MiB (256 KiB if the subprotocol is not used)."),
    ];
}

/// <summary>An end of a channel.</summary>
/// <param name="Code">The close code of a WebSocket.</param>
/// <param name="Reason">The reason that goes with it.</param>
/// <param name="Meaning">For people who write workers.</param>
public sealed record ChannelEnd(int Code, string Reason, string Meaning);
