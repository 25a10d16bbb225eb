using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Runs.AdHoc.Folders;

/// <summary>What Git says about a directory. Paths are relative to it, and an ignored directory is listed without its files.</summary>
/// <param name="Commit">Null if no commit describes the directory.</param>
internal sealed record GitCheckoutState(string? Commit, IReadOnlyList<string> Uncommitted, IReadOnlySet<string> Ignored)
{
    internal static readonly GitCheckoutState None = new(null, [], ImmutableHashSet<string>.Empty);

    internal static async Task<GitCheckoutState> ReadAsync(string directory, CancellationToken cancellationToken)
    {
        var git = new ProgramRunner(cancellationToken, TimeSpan.FromMinutes(1)) { WorkingDirectory = directory };
        var location = await git.RunAsync(["git", "rev-parse", "--show-prefix"]);
        if (!location.IsSuccess)
            return None;

        var status = await git.RunAsync(
            ["git", "--no-optional-locks", "status", "--porcelain", "-z", "--no-renames", "--ignored=matching", "--untracked-files=all", "--", "."]);
        if (!status.IsSuccess)
            throw new IOException($"git cannot list the changed and ignored files: {status.Error.Trim()}");

        var prefix = Encoding.UTF8.GetString(location.OutputBytes).TrimEnd('\n');
        var entries = Encoding.UTF8.GetString(status.OutputBytes).Split('\0', StringSplitOptions.RemoveEmptyEntries);

        // The directory itself is ignored, as build output usually is, and the user has asked for it by name.
        if (entries.Any(entry => entry.Length - 3 <= prefix.Length))
            return None;

        var head = await git.RunAsync(["git", "rev-parse", "--verify", "--quiet", "HEAD"]);
        var isIgnored = entries.ToLookup(entry => entry[0] == '!', entry => entry[(3 + prefix.Length)..].TrimEnd('/'));
        return new(head.IsSuccess ? head.Output : null, [.. isIgnored[false]], isIgnored[true].ToHashSet(StringComparer.Ordinal));
    }
}
