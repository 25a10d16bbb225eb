using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>No server lets a client download a stored folder, so this finds a directory with the same digest below the current one.</summary>
internal sealed class FolderCopyFinder(string currentDirectory)
{
    private const int MaxDirectories = 5000;
    private const int MaxCandidates = 50;

    private static readonly EnumerationOptions Search = new() { AttributesToSkip = FileAttributes.ReparsePoint | FileAttributes.Hidden };

    private List<string> Directories => field ??= ListDirectories();

    /// <param name="isCandidate">Selects the directories that are worth packing.</param>
    internal string? Find(string digest, long size, Func<string, bool> isCandidate) =>
        Directories.Where(isCandidate).Take(MaxCandidates).FirstOrDefault(directory => IsCopy(directory, digest, size));

    private static bool IsCopy(string directory, string digest, long size)
    {
        try
        {
            using var packed = FolderArchive.Create(directory, Path.GetTempPath(), size, InputFile.MaxBytes);
            return packed.Sha256 == digest;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A directory that is larger than the stored folder, or unreadable, is not its copy.
            return false;
        }
    }

    private List<string> ListDirectories()
    {
        List<string> found = [currentDirectory];
        for (var i = 0; i < found.Count && found.Count < MaxDirectories; i++)
        {
            try
            {
                found.AddRange(Directory.EnumerateDirectories(found[i], "*", Search).Take(MaxDirectories - found.Count));
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The search continues with the other directories.
            }
        }

        return found;
    }
}
