using System.Security.Cryptography;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Reads runbook repositories with git. Clones are cached under the data directory so that later fetches are incremental. A missing clone
/// is fetched again.
/// </summary>
internal sealed class GitRepository(SiloSettings settings, SiloPlace place, ICredentialStore credentials, SealedValues values) : ISourceRepository
{
    private const int MostFiles = 10_000;
    private const string Tip = "refs/cavra/tip";
    private readonly EgressGuard _guard = new(settings.Notifications.AllowPrivate);

    public async Task<string> Newest(RunbookSource source, CancellationToken cancellationToken)
    {
        var home = Home(source);
        using var access = await Access(source, home, cancellationToken);
        return (await Find(source, new GitCommand(home), access, cancellationToken)).Commit;
    }

    public async Task<CommitContent> Read(RunbookSource source, CancellationToken cancellationToken)
    {
        var home = Home(source);
        using var access = await Access(source, home, cancellationToken);
        var git = new GitCommand(home);
        var (_, name) = await Find(source, git, access, cancellationToken);
        await Fetch(source, home, name, git, access, cancellationToken);
        Task<string> Run(params string[] arguments) => git.Run(access, ["--git-dir=repository", .. arguments], cancellationToken);
        var commit = ReadCommit(await Run("show", "-s", "--format=%H%x00%an%x00%cI%x00%s", Tip));
        if (source.Signers is { } signers) await new CommitSignature(home, signers).Check(git, commit, cancellationToken);
        var folder = source.Path.TrimEnd('/');
        string[] within = folder.Length == 0 ? [] : [folder, .. new[] { source.Inventory, source.Policy }.OfType<string>()];
        var names = (await Run(["ls-tree", "-r", "-z", "--name-only", commit.Id, "--", .. within])).Split('\0');
        if (Array.Find(within, w => !names.Any(n => n == w || n.StartsWith(w + "/", StringComparison.Ordinal))) is { } missing)
            throw new SourceException(ApiError.FolderMissing, $"Commit {Short(commit)} does not contain {missing}.", commit);
        if (names.Length > MostFiles)
            throw new SourceException("repository_too_large", $"The repository has more than {MostFiles} files. Specify a smaller folder.", commit);
        var work = Path.Combine(home, "work");
        try
        {
            Remove(work);
            File.Delete(Path.Combine(home, "repository", "index"));
            Directory.CreateDirectory(work);
            await Run(["--work-tree=work", "checkout", "-q", commit.Id, "--", .. within.Length > 0 ? within : ["."]]);
            var content = await Task.Run(() => new CommitFolder(work, source).Read(commit), cancellationToken);
            return content with { IsRewritten = await IsRewritten(source.State?.Commit, Run) };
        }
        finally
        {
            Remove(work);
        }
    }

    /// <inheritdoc/>
    public void Keep(IReadOnlyCollection<RunbookSource> sources)
    {
        var folder = new DirectoryInfo(Folder);
        var kept = sources.Select(Name).ToHashSet(StringComparer.Ordinal);
        foreach (var home in folder.Exists ? folder.GetDirectories().Where(d => !kept.Contains(d.Name)) : []) home.Delete(recursive: true);
    }

    private string Folder => Path.Combine(Path.GetFullPath(place.DataDirectory), "sources");

    private static string Name(RunbookSource source) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{source.Tenant.Value}/{source.Name}")))[..16];

    private Task<GitAccess> Access(RunbookSource source, string home, CancellationToken cancellationToken) =>
        GitAccess.Open(source, home, _guard, credentials, values, cancellationToken);

    private string Home(RunbookSource source)
    {
        const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        return Directory.CreateDirectory(Path.Combine(Folder, Name(source)), Own).FullName;
    }

    private static async Task<(string Commit, string Name)> Find(
        RunbookSource source, GitCommand git, GitAccess access, CancellationToken cancellationToken)
    {
        string[] names = [$"refs/heads/{source.Ref}", $"refs/tags/{source.Ref}"];
        var found = (await git.Run(access, ["ls-remote", "--", source.Url, .. names, names[1] + "^{}"], cancellationToken))
            .Split('\n').Select(line => line.Split('\t')).Where(line => line.Length == 2).ToDictionary(line => line[1], line => line[0]);
        foreach (var name in names)
        {
            if ((found.GetValueOrDefault(name + "^{}") ?? found.GetValueOrDefault(name)) is { } commit) return (commit, name);
        }

        throw new SourceException("ref_missing", $"The repository has no branch or tag named {source.Ref}.");
    }

    /// <summary>
    /// Fetches the commits added since the last fetch. If that is not possible, makes a new shallow clone of the latest commit.
    /// </summary>
    private static async Task Fetch(
        RunbookSource source, string home, string name, GitCommand git, GitAccess access, CancellationToken cancellationToken)
    {
        var repository = Path.Combine(home, "repository");
        string[] fetch = ["--git-dir=repository", "fetch", "-q", "--no-tags", "--force", "--filter=blob:none"];
        var known = Path.Combine(repository, "known");
        var isKnown = File.Exists(known) && await File.ReadAllTextAsync(known, cancellationToken) == source.Url;
        if (isKnown)
        {
            try
            {
                await git.Run(access, [.. fetch, "origin", $"+{name}:{Tip}"], cancellationToken);
                return;
            }
            catch (SourceException)
            {
                // The clone may be corrupt, or the fetch may be too large. Start again with an empty repository.
            }
        }

        Remove(repository);
        await git.Run(null, ["init", "-q", "--bare", "--template=", "repository"], cancellationToken);
        await git.Run(null, ["--git-dir=repository", "config", "remote.origin.url", source.Url], cancellationToken);
        await git.Run(access, [.. fetch, "--depth=1", "origin", $"+{name}:{Tip}"], cancellationToken);
        await File.WriteAllTextAsync(known, source.Url, cancellationToken);
    }

    /// <summary>Returns true if the previous commit exists locally and is not an ancestor of the new commit.</summary>
    private static async Task<bool> IsRewritten(RepositoryCommit? before, Func<string[], Task<string>> run)
    {
        if (before is null) return false;
        try
        {
            return (await run(["rev-list", "--max-count=1", before.Id, "^" + Tip])).Length > 0;
        }
        catch (SourceException)
        {
            return false;
        }
    }

    private static RepositoryCommit ReadCommit(string shown)
    {
        const int MostLetters = 200;
        var parts = shown.TrimEnd('\n').Split('\0', 4);
        string Clean(string text) => new([.. text.Where(c => !char.IsControl(c)).Take(MostLetters)]);
        return new(parts[0], Clean(parts[1]), Clean(parts[3]), DateTimeOffset.Parse(parts[2], CultureInfo.InvariantCulture).ToUniversalTime());
    }

    private static string Short(RepositoryCommit commit) => commit.Id[..RunbookOrigin.ShortHash];

    private static void Remove(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
