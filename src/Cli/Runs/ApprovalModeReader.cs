using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Reads how a run asks for approval. Its <c>validation_mode</c> is the environment's default even if it asks once, or not at all.</summary>
internal static class ApprovalModeReader
{
    internal const string Automatic = "automatic";

    internal static string GetMode(SessionView run) => run.EffectiveApprovalMode is { Length: > 0 } mode ? mode : run.ValidationMode;

    /// <summary>Returns the mode to request for a copy of the run, or null for the policy's default.</summary>
    internal static string? GetModeToRepeat(SessionView run) => GetMode(run) is var mode && mode != Automatic ? mode : null;
}
