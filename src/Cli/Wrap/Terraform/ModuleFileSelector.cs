using System.IO.Enumeration;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Wrap.Files;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>
/// Selects the files of a module. A module can compute a path, so its whole directory is sent, apart from the ignored files and credential
/// files that it does not name.
/// </summary>
internal sealed class ModuleFileSelector(ModuleScanner scanner, WrapSettings settings, string root)
{
    private const int MaxDepth = 64;

    private readonly CredentialFileDetector _credentials = new([]);
    private readonly HashSet<string> _ignored = new(StringComparer.Ordinal);
    private int _count;

    internal SortedSet<string> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The paths that are left out, although the module could read them.</summary>
    internal SortedSet<string> Omitted { get; } = new(StringComparer.Ordinal);

    /// <summary>The directories and files that contain all others.</summary>
    internal List<string> Tops { get; } = [];

    internal static string FindCommonDirectory(string first, IEnumerable<string> paths) => paths.Aggregate(first, (common, path) =>
    {
        while (!FolderPaths.IsAtOrBelow(path, common))
            common = Path.GetDirectoryName(common)!;
        return common;
    });

    internal async Task SelectAsync(CancellationToken cancellationToken)
    {
        var paths = scanner.Modules.Union(scanner.NamedPaths).ToList();
        Tops.AddRange(paths.Where(path => !paths.Exists(other => other != path && FolderPaths.IsAtOrBelow(path, other))));
        var common = FindCommonDirectory(root, scanner.Modules.Concat(Tops.Where(Directory.Exists)));
        var git = await GitCheckoutState.ReadAsync(common, cancellationToken);
        _ignored.UnionWith(git.Ignored.Select(path => Path.Join(common, path)));

        foreach (var path in paths)
            Add(path, isNamed: scanner.IsSpecific(path), depth: 0);
        Omitted.RemoveWhere(path => Files.Contains(path) || scanner.Modules.Contains(path) || scanner.NamedPaths.Contains(path));
    }

    private static bool IsNeverSent(string name) => name is ".git" or ".terraform" or ".terragrunt-cache" or ".cavra" or ".DS_Store";

    private static bool IsStateOrVariables(string name) =>
        name.Contains(".tfstate", StringComparison.Ordinal) || name.Contains(".tfvars", StringComparison.Ordinal);

    private void Add(string path, bool isNamed, int depth)
    {
        if (++_count > DirectoryPacker.MaxEntries || depth > MaxDepth)
            throw new CliFailureException($"the module has too many files at {path}, so nothing was sent. Start the wrapper with --exclude PATH.");
        if (File.Exists(path) && CallFile.Resolve(path).Exists)
            Files.Add(path);
        if (!Directory.Exists(path))
            return;

        foreach (var child in Directory.EnumerateFileSystemEntries(path).Where(child => !IsNeverSent(Path.GetFileName(child))))
        {
            if (Matches(settings.Excludes, child))
                Omitted.Add(child);
            else if (isNamed || IsWanted(child))
                Add(child, isNamed, depth + 1);
            else if (!IsStateOrVariables(Path.GetFileName(child)))
                Omitted.Add(child);
        }
    }

    private bool IsWanted(string path)
    {
        var name = Path.GetFileName(path);
        if (TerraformBackend.IsConfigurationFile(name) || name == ".terraform.lock.hcl" || Matches(settings.Includes, path))
            return true;
        return !IsStateOrVariables(name) && !_ignored.Contains(path) && !_credentials.IsCredentialFile("/folder/" + name);
    }

    private bool Matches(string[] patterns, string path) => patterns.Select(pattern => pattern.TrimEnd('/')).Any(pattern =>
    {
        var subject = pattern.Contains('/', StringComparison.Ordinal) ? Path.GetRelativePath(root, path) : Path.GetFileName(path);
        return FileSystemName.MatchesSimpleExpression(pattern, subject, ignoreCase: false);
    });
}
