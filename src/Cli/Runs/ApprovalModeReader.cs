using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Reads how a run asks for approval. Its <c>validation_mode</c> is the environment's default even if it asks once, or not at all.</summary>
internal static class ApprovalModeReader
{
    internal const string Automatic = "automatic";

    internal static string GetMode(JsonElement run) =>
        run.GetText("effective_approval_mode") is { Length: > 0 } mode ? mode : run.GetText("validation_mode");

    /// <summary>Returns the mode to request for a copy of the run, or null for the policy's default.</summary>
    internal static string? GetModeToRepeat(JsonElement run) => GetMode(run) is var mode && mode != Automatic ? mode : null;
}
