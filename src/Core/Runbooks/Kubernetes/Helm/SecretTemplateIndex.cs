using System.Formats.Tar;
using System.IO.Compression;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Kubernetes.Helm;

/// <summary>
/// The values that a chart's templates name inside their Secrets. It serves where Helm cannot be asked: on the server, and for a Secret that
/// depends on the values of the installed release.
/// </summary>
public sealed class SecretTemplateIndex
{
    private const int MaxArchiveDepth = 4;
    private const int MaxEntries = 20_000;
    private const int MaxUnpackedBytes = 64 * 1024 * 1024;
    private const int MaxTemplateBytes = 1024 * 1024;

    private readonly List<(int Depth, string Text)> _secrets = [];
    private readonly Dictionary<string, string> _helpers = new(StringComparer.Ordinal);
    private HashSet<(int Depth, string Path)>? _references;
    private long _unpackedBytes;
    private int _entryCount;

    private static BoundedRegex KindRegex => field ??= new("""(^|[{,] ?)"?kind"?: *["']?Secret\b""", RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    private static BoundedRegex MetadataRegex => field ??= new(@"^metadata:.*(\n([ \t].*)?)*", RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    private static BoundedRegex ConditionRegex => field ??= new(@"\{\{-? *(else +)?if [^{}]*", RegexOptions.ExplicitCapture);

    private static BoundedRegex ValueRegex => field ??= new(@"\.Values\.(?<path>\w+(\.\w+)*)", RegexOptions.ExplicitCapture);

    private static BoundedRegex IncludeRegex => field ??= new("""\b(include|template) +"(?<name>[^"\n]+)""", RegexOptions.ExplicitCapture);

    private static BoundedRegex DefineRegex => field ??= new("""\{\{-? *define +"([^"\n]+)""");

    /// <summary>Adds the templates in a tar.gz archive and in those that it contains. It ignores what is unreadable or beyond the limits.</summary>
    public void AddArchive(byte[] archive, CancellationToken cancellationToken) => AddArchive(archive, "", 0, cancellationToken);

    public HelmValueUse FindUse(HelmValue value)
    {
        _references ??= [.. _secrets.GroupBy(secret => secret.Depth, secret => secret.Text).SelectMany(ListReferences)];
        var keys = value.Keys;

        // A subchart's values are below its name or alias, except for the global ones.
        var depths = Enumerable.Range(0, MaxArchiveDepth + 1);
        bool IsNamed(int length) => depths.Any(depth =>
            _references.Contains((depth, string.Join('.', keys.Take(length).Skip(keys[0] == "global" ? 0 : depth)))));
        if (IsNamed(keys.Count))
            return HelmValueUse.Secret;
        return Enumerable.Range(1, keys.Count - 1).Any(IsNamed) ? HelmValueUse.PossiblySecret : HelmValueUse.Other;
    }

    internal static bool DefinesSecret(string document) => document.Contains("Secret", StringComparison.Ordinal) && KindRegex.IsMatch(document);

    /// <param name="depth">The number of parent charts.</param>
    internal void AddTemplate(string text, int depth, CancellationToken cancellationToken)
    {
        _references = null;
        var parts = DefineRegex.Split(text);
        for (var index = 1; index + 1 < parts.Length; index += 2)
            _helpers[parts[index]] = parts[index + 1];
        var secrets = YamlDocumentSplitter.Split(text, cancellationToken).Where(DefinesSecret);
        _secrets.AddRange(secrets.Select(document => (depth, MetadataRegex.Replace(document, ""))));
    }

    private IEnumerable<(int Depth, string Path)> ListReferences(IGrouping<int, string> secrets)
    {
        var pending = new Stack<string>(secrets);
        var included = new HashSet<string>(StringComparer.Ordinal);
        while (pending.TryPop(out var template))
        {
            var text = ConditionRegex.Replace(template, "");
            foreach (Match reference in ValueRegex.Matches(text))
                yield return (secrets.Key, reference.Groups["path"].Value);
            foreach (var name in IncludeRegex.Matches(text).Select(include => include.Groups["name"].Value).Where(included.Add))
                pending.Push(_helpers.GetValueOrDefault(name, ""));
        }
    }

    private void AddArchive(byte[] archive, string parent, int depth, CancellationToken cancellationToken)
    {
        try
        {
            using var reader = new TarReader(Unpack(archive, cancellationToken));
            while (++_entryCount <= MaxEntries && reader.GetNextEntry() is { } entry)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var path = $"{parent}/{entry.Name}";
                if (entry.Name.EndsWith(".tgz", StringComparison.Ordinal) && depth < MaxArchiveDepth)
                    AddArchive(ReadContent(entry), IsSubchart(path) ? path : "", depth + 1, cancellationToken);
                else if (path.Contains("/templates/", StringComparison.Ordinal) && entry.Length <= MaxTemplateBytes)
                    AddTemplate(Encoding.UTF8.GetString(ReadContent(entry)), CountParentCharts(path), cancellationToken);
            }
        }
        catch (Exception error) when (error is InvalidDataException or IOException or FormatException or NotSupportedException or OverflowException
            or InvalidOperationException or ArgumentException)
        {
            // The worker or Helm reports an unreadable archive.
        }
    }

    private MemoryStream Unpack(byte[] archive, CancellationToken cancellationToken)
    {
        using var source = new GZipStream(new MemoryStream(archive), CompressionMode.Decompress);
        var tar = new MemoryStream();
        var buffer = new byte[64 * 1024];
        while (_unpackedBytes < MaxUnpackedBytes && source.Read(buffer) is var count and > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _unpackedBytes += count;
            tar.Write(buffer, 0, count);
        }

        tar.Position = 0;
        return tar;
    }

    /// <summary>A chart can also be in a folder named <c>charts</c> among the requester's files, but then it has no parent.</summary>
    private static bool IsSubchart(string path) => path.Split('/') is ["", _, .., "charts", _];

    private static int CountParentCharts(string path) => path.Split('/').Skip(2).Count(name => name == "charts");

    private static byte[] ReadContent(TarEntry entry)
    {
        using var content = new MemoryStream();
        entry.DataStream?.CopyTo(content);
        return content.ToArray();
    }
}
