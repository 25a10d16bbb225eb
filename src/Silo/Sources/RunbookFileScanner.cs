using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Silo.Sources;

/// <summary>A file whose name suggests that it can be a runbook.</summary>
/// <param name="Path">The path at which the file was found.</param>
/// <param name="RealPath">The path after following links.</param>
internal sealed record RunbookCandidate(string Path, string RealPath, RunbookFormat Format);

/// <summary>Finds the YAML, JSON and Markdown files in a directory of a commit. Follows links, enters submodules and ignores hidden names.</summary>
/// <param name="folder">The resolved directory to scan.</param>
internal sealed class RunbookFileScanner(CommitWorkTree tree, string folder)
{
    private readonly HashSet<string> _visitedDirectories = new(StringComparer.Ordinal);
    private readonly Queue<(string Path, string Location)> _links = new();

    /// <summary>The files that were found. A file comes before the links to it.</summary>
    public List<RunbookCandidate> Candidates { get; } = [];

    /// <summary>The links and submodules that could not be followed.</summary>
    public List<string> SkippedPaths { get; } = [];

    /// <summary>Scans the directory.</summary>
    /// <param name="path">The directory's path before following links.</param>
    public async Task ScanAsync(string path, CancellationToken cancellationToken)
    {
        await VisitAsync(path, folder, cancellationToken);
        // Follow links last, so that a runbook with several names keeps its real path.
        while (_links.TryDequeue(out var link)) await VisitAsync(link.Path, link.Location, cancellationToken);
    }

    private async Task VisitAsync(string path, string location, CancellationToken cancellationToken)
    {
        var (kind, realPath) = await tree.ResolvePathAsync(location, cancellationToken);
        var isAboveFolder = realPath != folder && RepositoryPath.IsWithin(folder, realPath);
        if (kind == ResolvedPathKind.File)
        {
            if (GetFormat(path) is { } format) Candidates.Add(new(path, realPath, format));
        }
        else if (kind != ResolvedPathKind.Directory || isAboveFolder) SkippedPaths.Add(path);
        else if (_visitedDirectories.Add(realPath))
        {
            foreach (var entry in (await tree.ListDirectoryAsync(realPath, cancellationToken)).Where(e => !e.Name.StartsWith('.')))
            {
                var (childPath, childLocation) = (RepositoryPath.Join(path, entry.Name), RepositoryPath.Join(realPath, entry.Name));
                if (entry.LinkTarget is not null) _links.Enqueue((childPath, childLocation));
                else await VisitAsync(childPath, childLocation, cancellationToken);
            }
        }
    }

    private static RunbookFormat? GetFormat(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".yaml" or ".yml" => RunbookFormat.Yaml,
        ".json" => RunbookFormat.Json,
        ".md" or ".markdown" => RunbookFormat.Markdown,
        _ => null,
    };
}
