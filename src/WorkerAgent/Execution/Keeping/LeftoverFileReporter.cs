using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>
/// Warns about large files that a command left in <c>/work</c> and that no step saves or mentions, because they are deleted when the
/// session ends. Create it before the command runs.
/// </summary>
internal sealed class LeftoverFileReporter(StepExecution step)
{
    private const int MaxListedNames = 5;

    /// <summary>The size threshold for the warning about leftover files. Smaller files are unlikely to be results that anyone needs.</summary>
    private const long LargeFileThresholdBytes = 10_000_000;

    private readonly Dictionary<string, (long Size, DateTime Changed)> _filesBefore =
        WorkFolderScanner.FindLargeFiles(step.WorkFolder, LargeFileThresholdBytes);

    internal Task ReportNewFilesAsync(StepOutputPump pump)
    {
        var leftovers = WorkFolderScanner.FindLargeFiles(step.WorkFolder, LargeFileThresholdBytes)
            .Where(f => !_filesBefore.TryGetValue(f.Key, out var previous) || previous != f.Value)
            .Where(f => step.Uploader?.Patterns.Any(kept => KeptFile.MatchesPattern(kept, f.Key)) != true
                && !step.LaterSteps.Any(later => IsFileUsedByStep(later, f.Key)))
            .Select(f => (Name: f.Key, f.Value.Size))
            .ToList();
        if (leftovers.Count == 0 || step.Planned?.Terminal?.Scope is not null)
            return Task.CompletedTask;
        var descriptions = leftovers.Take(MaxListedNames).Select(f => $"{f.Name} ({ArtifactUploader.FormatSize(f.Size)})");
        var names = string.Join(", ", descriptions) + (leftovers.Count > MaxListedNames ? ", ..." : "");
        return pump.WriteStatusAsync(
            $"files left in /work are deleted when the run ends: {step.Redactor.MaskText(names)}. List them under 'keep' to save "
            + "them as artifacts\n");
    }

    private static bool IsFileUsedByStep(PlannedStep step, string fileName) =>
        (!step.Keep.IsDefault && step.Keep.Any(k => KeptFile.MatchesPattern(k, fileName)))
        || step.Command.Argv.Any(word => word.Contains(Path.GetFileName(fileName), StringComparison.Ordinal));
}
