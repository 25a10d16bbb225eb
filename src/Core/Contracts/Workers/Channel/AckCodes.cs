using Cavra.Actors.Wire;

namespace Cavra.Actors.Workers.Channel;

/// <summary>Why the orchestrator did not take a frame: the codes of <see cref="AckFrame.Code"/>, and what a worker does about each.</summary>
public static class AckCodes
{
    /// <summary>Every code.</summary>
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

    /// <summary>Whether nothing is wrong with the frame: all that is not acknowledged is to be sent again, in order, after a pause.</summary>
    public static bool AsksAgain(string? code) => All.Any(c => c.AsksAgain && c.Code == code);
}

/// <summary>A code and what it means.</summary>
/// <param name="Code">On the wire.</param>
/// <param name="AsksAgain">Whether the frame is to be sent again.</param>
/// <param name="Meaning">For people who write workers.</param>
public sealed record AckCode(string Code, bool AsksAgain, string Meaning);
