namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>The images on a host, including those that earlier commands will have pulled. Such an image has its digest as its ID.</summary>
internal sealed class ImageStore
{
    internal const string UnknownId = "unknown";
    private const string None = "<none>";
    private const int ShownDigits = 12;

    private readonly ComposeProject _project;
    private readonly Dictionary<string, string> _idsByName = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Repository, string Id), string> _digests = [];

    internal ImageStore(ComposeProject project)
    {
        _project = project;
        foreach (var line in project.GetLines("local").OrderBy(line => line[^1], StringComparer.Ordinal))
        {
            if (line is not [var id, var repository, var tag, var digest])
                continue;
            _idsByName[$"{repository}:{tag}"] = id;
            if (digest is not (None or ""))
                AddDigest(repository, digest, id);
        }
    }

    /// <summary>The pulled images whose digests the host has not reported.</summary>
    internal HashSet<string> Unresolved { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the name without its version, as <c>docker images</c> prints it.</summary>
    internal static string GetRepository(string image)
    {
        var name = image.Split('@')[0];
        if (name.LastIndexOf(':') > name.LastIndexOf('/'))
            name = name[..name.LastIndexOf(':')];
        return RemovePrefix(RemovePrefix(name, "docker.io/"), "library/");
    }

    internal static string GetTag(string image) => image.Split('@')[0].Split('/')[^1].Split(':').ElementAtOrDefault(1) ?? "latest";

    internal string? FindId(string image) => _idsByName.GetValueOrDefault(Normalize(image));

    /// <summary>Returns the registry's error, or null.</summary>
    internal string? Pull(string image)
    {
        if (_project.Find("missing", image) is { } error)
            return error;
        if (_project.Find("digest", image) is not { } digest)
        {
            Unresolved.Add(image);
            digest = UnknownId;
        }

        var repository = GetRepository(image);
        var id = _idsByName.GetValueOrDefault($"{repository}@{digest}", digest);
        AddDigest(repository, digest, id);
        _idsByName[Normalize(image)] = id;
        return null;
    }

    /// <summary>Returns the registry's digest after an @, which is the same before and after a pull, or else the ID.</summary>
    internal string GetVersion(string image, string id) => _digests.TryGetValue((GetRepository(image), id), out var digest) ? $"@{digest}" : id;

    internal string Describe(string image, string id)
    {
        var version = id == UnknownId ? "digest not known yet" : string.Concat(GetVersion(image, id).Split(':')[^1].Take(ShownDigits));
        return $"{image.Split('@')[0]} ({version})";
    }

    private static string RemovePrefix(string text, string prefix) =>
        text.StartsWith(prefix, StringComparison.Ordinal) ? text[prefix.Length..] : text;

    private static string Normalize(string image) =>
        image.Split('@') is [_, var digest] ? $"{GetRepository(image)}@{digest}" : $"{GetRepository(image)}:{GetTag(image)}";

    private void AddDigest(string repository, string digest, string id)
    {
        _idsByName[$"{repository}@{digest}"] = id;
        _digests.TryAdd((repository, id), digest);
    }
}
