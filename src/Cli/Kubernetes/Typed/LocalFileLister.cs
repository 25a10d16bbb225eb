using System.Text.Json.Nodes;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Lists the local files that kubectl reads for one argument, so that no others are sent.</summary>
internal sealed class LocalFileLister
{
    private static readonly string[] KustomizationNames = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

    private static readonly string[] PathFields =
    [
        "resources", "bases", "components", "crds", "configurations", "generators", "transformers", "validators", "patchesStrategicMerge", "patches",
        "patchesJson6902", "replacements", "configMapGenerator", "secretGenerator", "openapi",
    ];

    private static readonly string[] NestedPathFields = ["path", "files", "envs", "env"];

    private readonly HashSet<string> _files = new(StringComparer.Ordinal);

    internal static List<string> List(string path, KubeFileKind kind, bool isRecursive)
    {
        if (File.Exists(path))
            return [path];
        if (kind == KubeFileKind.Kustomization)
        {
            var lister = new LocalFileLister();
            lister.AddKustomization(path);
            return [.. lister._files];
        }

        var files = Directory.EnumerateFiles(path, "*", isRecursive ? SearchOption.AllDirectories : SearchOption.TopDirectoryOnly)
            .Where(file => kind != KubeFileKind.Manifests || Path.GetExtension(file) is ".yaml" or ".yml" or ".json");
        return files.Take(LocalFiles.MaxFiles + 1).ToList() is [_, ..] found ? found : throw CreateMissingError($"{path} has no files to send");
    }

    internal static CliFailureException CreateMissingError(string problem) =>
        CliFailureException.WithCode(ApiError.NoSuchFile, $"{problem}. Nothing was sent.");

    /// <summary>A text with a line break is an inline patch, and a generator's file can follow its key.</summary>
    private static IEnumerable<string> ListPaths(JsonNode? node) => node switch
    {
        JsonArray items => items.SelectMany(ListPaths),
        JsonObject fields => NestedPathFields.SelectMany(name => ListPaths(fields[name])).Select(path => path.Split('=', 2)[^1]),
        _ => $"{node}" is { Length: > 0 } text && !text.Contains('\n', StringComparison.Ordinal) && text[0] != '{' ? [text] : [],
    };

    private void AddKustomization(string directory)
    {
        var file = KustomizationNames.Select(name => Path.Combine(directory, name)).FirstOrDefault(File.Exists)
            ?? throw CreateMissingError($"{directory} has no kustomization.yaml");
        if (!_files.Add(file))
            return;
        if (_files.Count > LocalFiles.MaxFiles)
            throw LocalFileArchive.CreateSizeError();
        var fields = Read(file);
        foreach (var name in PathFields.SelectMany(field => ListPaths(fields[field])))
        {
            var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(name, directory));
            if (Directory.Exists(path))
                AddKustomization(path);
            else if (File.Exists(path))
                _files.Add(path);
            else
                throw CreateMissingError($"{file} names {name}, which is missing. If it is remote, pipe `kubectl kustomize` into `apply -f -`");
        }
    }

    private static JsonObject Read(string file)
    {
        try
        {
            return ObjectPatchBuilder.ParseYaml(File.ReadAllText(file));
        }
        catch (FormatException error)
        {
            throw new CliFailureException($"{file} is invalid: {error.Message}");
        }
    }
}
