using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Serializes the JSON objects stored in <c>execution_steps.command_payload</c> and <c>rollback_payload</c>.</summary>
internal static class StepPayloadSerializer
{
    internal static string SerializeCommand(PlannedStep step) =>
        $$"""{"command":{{ToJson(step.Command)}},"args":{{ToJson(new StepArgs(step.TimeoutSeconds, step.WorkingDirectory, step.Command.Shell))}},"digest":"{{step.Digest}}"}""";

    internal static string? SerializeRollback(PlannedStep step)
        => step.Rollback is { } rollback
            ? $$"""{"command":{{ToJson(rollback.Command)}},"timeout":{{rollback.TimeoutSeconds}},"conditions":{{ToJson(rollback.Conditions)}},"digest":"{{step.RollbackDigest}}"}"""
            : null;

    private static string ToJson<T>(T value) => JsonSerializer.Serialize(value, WireJson.Options);
}
