using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers.Channel;

/// <summary>
/// The reasons for which the server closes a worker's channel. The worker then registers again, opens a new channel and resends all
/// unacknowledged frames.
/// </summary>
public static class ChannelCloseReasons
{
    /// <summary>The same worker opened a newer channel.</summary>
    public const string Replaced = "replaced by a newer connection";

    public const string Unregistered = "unregistered";

    /// <summary>The server received nothing from the worker before the ping timeout.</summary>
    public const string Lost = "the connection timed out";

    /// <summary>The worker's grain was reactivated and no longer recognizes the channel.</summary>
    public const string UnknownChannel = "the server no longer recognizes this connection";

    /// <summary>The worker is not reading its frames.</summary>
    public const string SendQueueFull = "the send queue is full";

    /// <summary>The database is unavailable.</summary>
    public const string Unavailable = "unavailable";

    public const string ServerShuttingDown = "the server is shutting down";

    public const string BinaryMessage = "binary messages are not supported";

    public const string TooManyMalformedFrames = "too many malformed messages";

    public const string MessageTooLarge = "the message is too large";

    /// <summary>All close reasons with their WebSocket close codes.</summary>
    public static ImmutableArray<ChannelCloseReason> All { get; } =
    [
        new(1000, Replaced, "The worker opened a new channel, or another machine is using the same certificate and name."),
        new(1000, Unregistered, "The worker unregistered."),
        new(1000, Lost, "The server received nothing from the worker for too long (20 seconds by default)."),
        new(1000, UnknownChannel, "The server restarted and no longer recognizes this channel."),
        new(1000, SendQueueFull, "The worker is not reading the messages that the server sends to it."),
        new(1000, Unavailable, "The server was unable to save the worker's reports for one minute."),
        new(1001, ServerShuttingDown, "This server is shutting down. The worker can reconnect to another server immediately."),
        new(1003, BinaryMessage, "The worker sent a binary message."),
        new(1008, TooManyMalformedFrames, "The worker sent more than 100 malformed messages on this connection."),
        new(1008, ApiError.WorkerNotRegistered, "The worker has unregistered or was never registered."),
        new(1009, MessageTooLarge, "A message exceeded the size limit of 1 MiB (256 KiB if the subprotocol is not used)."),
    ];
}

/// <summary>A reason for closing a worker's channel.</summary>
/// <param name="Code">The WebSocket close code.</param>
/// <param name="Reason">The WebSocket close reason text.</param>
/// <param name="Description">The explanation shown in the worker protocol documentation.</param>
public sealed record ChannelCloseReason(int Code, string Reason, string Description);
