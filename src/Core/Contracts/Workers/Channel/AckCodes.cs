using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers.Channel;

/// <summary>The error codes in <see cref="AckFrame.Code"/> with which the server rejects a frame, and how a worker must handle each.</summary>
public static class AckCodes
{
    public static ImmutableArray<AckCode> All { get; } =
    [
        new(ApiError.StaleAssignment, false,
            "The message refers to an outdated run assignment or step attempt. Discard the message and stop all commands for that assignment."),
        new(ApiError.MalformedFrame, false,
            "The message is invalid. `path` identifies the invalid field and `expected` describes a valid value. Discard the message."),
        new(ApiError.ValidationFailed, false,
            "The message does not match the run. For example, it refers to a host that the step does not target. Discard the message."),
        new(ApiError.NotFound, false, "The run was not found. Discard the message."),
        new(ApiError.OutOfOrder, true, "The server has not received an earlier chunk of the step's output."),
        new(ApiError.Unavailable, true, "The server cannot reach its database."),
        new(ApiError.Overloaded, true, "The server is overloaded."),
        new(ApiError.RateLimited, true, "The worker exceeded its rate limit."),
        new(ApiError.InternalError, true, "An internal error occurred while the server was processing the message."),
    ];

    /// <summary>
    /// Returns true if the code indicates a transient failure. The worker must then wait and resend all unacknowledged frames in order.
    /// </summary>
    public static bool IsRetryable(string? code) => All.Any(c => c.IsRetryable && c.Code == code);
}

/// <summary>An error code with which the server rejects a frame.</summary>
/// <param name="IsRetryable">Whether the worker must resend the frame.</param>
/// <param name="Description">The explanation shown in the worker protocol documentation.</param>
public sealed record AckCode(string Code, bool IsRetryable, string Description);
