using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Wrap.Files;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>Finds a root module's local modules, and the paths that their text names. In doubt, a path counts as named.</summary>
internal sealed class ModuleScanner(string root)
{
    private const int MaxModules = 2000;
    private const int MaxPathLength = 1024;

    private static BoundedRegex SourceRegex =>
        field ??= new("""\bsource"?\s*[=:]\s*"(?<path>\.\.?(/[^"$\n]*)?)["$]""", RegexOptions.ExplicitCapture, 5000);

    // A path starts a string, or follows its directory, as in "${path.module}/x" and format("%s/x", path.module).
    private static BoundedRegex PathRegex =>
        field ??= new("""(\}/|%s/|")(?=(?<path>[^"$*%{}\n]+)(?<more>[$*%{])?)""", RegexOptions.ExplicitCapture, 5000);

    internal SortedSet<string> Modules { get; } = new(StringComparer.Ordinal);

    /// <summary>The existing files and directories that a module may read by name.</summary>
    internal SortedSet<string> NamedPaths { get; } = new(StringComparer.Ordinal);

    internal void AddModule(string directory)
    {
        if (!Directory.Exists(directory) || !Modules.Add(directory))
            return;
        if (Modules.Count > MaxModules)
            throw new CliFailureException($"the module has more than {MaxModules} local modules, so nothing was sent.");

        foreach (var file in Directory.EnumerateFiles(directory).Where(file => TerraformBackend.IsConfigurationFile(file) && File.Exists(file)))
        {
            // A heredoc can have a path after what looks like a comment.
            var text = File.ReadAllText(file);
            AddPaths(text, directory);
            foreach (Match source in SourceRegex.Matches(TerraformBackend.RemoveComments(text)))
                AddModule(Resolve(directory, source.Groups["path"].Value));
        }
    }

    /// <param name="directory">The module whose text it is.</param>
    internal void AddPaths(string text, string directory)
    {
        foreach (Match match in PathRegex.Matches(text))
        {
            // Only the directory of a computed path is known.
            var path = match.Groups["path"].Value;
            path = match.Groups["more"].Success ? path[..(path.LastIndexOf('/') + 1)] : path;
            AddPath(path, directory);
            AddPath(path, root);
        }
    }

    internal void AddPath(string path, string directory)
    {
        if (path.Length is 0 or > MaxPathLength || Path.IsPathRooted(path) || path.Contains('\0', StringComparison.Ordinal))
            return;
        var fullPath = Resolve(directory, path);
        if (Path.Exists(fullPath))
            NamedPaths.Add(fullPath);
    }

    /// <summary>Returns whether a path names particular files. One that contains a whole module says little about what is read.</summary>
    internal bool IsSpecific(string path) => !Modules.Any(module => FolderPaths.IsAtOrBelow(module, path));

    private static string Resolve(string directory, string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, directory));
}
