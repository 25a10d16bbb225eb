using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>The known contents of a step's folder.</summary>
/// <param name="Scripts">The text of its shell scripts, by path within the folder.</param>
/// <param name="MayContain">Whether a path within the folder may exist.</param>
internal sealed record SentFolder(IReadOnlyDictionary<string, string> Scripts, Func<string, bool> MayContain)
{
    /// <summary>Returns what the plan itself says about the step's folder, or null if the step has none.</summary>
    public static SentFolder? FromStep(PlannedStep step)
    {
        if (step.TypedFolder is not { } folder)
            return StepFolder.FindArchive(step) is null ? null : new(ImmutableDictionary<string, string>.Empty, _ => true);
        var isListed = folder.Size <= InputFile.MaxBytes && folder.NamedPaths.Length < CommandFolder.MaxNamedPaths;
        return new(
            folder.Scripts.ToDictionary(script => script.Name, script => script.Value, StringComparer.Ordinal),
            path => !isListed || folder.NamedPaths.Contains(path));
    }

    /// <summary>Returns whether an absolute path is the folder's copy, or may exist in it.</summary>
    public bool Contains(string path) =>
        path == StepFolder.CopyPath || (StepFolder.IsInCopy(path) && MayContain(path[(StepFolder.CopyPath.Length + 1)..]));
}
