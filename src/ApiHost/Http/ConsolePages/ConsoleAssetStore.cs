using System.Collections.Frozen;
using System.IO.Compression;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>
/// The built web console (<c>src/Console</c>), loaded into memory once at startup. It consists of a few files, most of which compress well.
/// </summary>
internal sealed class ConsoleAssetStore
{
    /// <summary>The maximum total size of the files. A larger folder is not a valid console build.</summary>
    public const long MaxTotalBytes = 16 << 20;

    private static readonly FrozenDictionary<string, string> ContentTypesByExtension = new Dictionary<string, string>
    {
        [".html"] = "text/html; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".svg"] = "image/svg+xml",
        [".png"] = "image/png",
        [".woff2"] = "font/woff2",
        [".json"] = "application/json",
    }.ToFrozenDictionary();

    // Deeper than the URL of any console page.
    private const int MaxPathDepth = 8;

    private readonly FrozenDictionary<string, ConsoleAsset> _files;
    private readonly ConsoleAsset[] _indexPagesByDepth;

    private ConsoleAssetStore(Dictionary<string, ConsoleAsset> files)
    {
        _files = files.ToFrozenDictionary(StringComparer.Ordinal);
        _indexPagesByDepth = files.TryGetValue("index.html", out var page)
            ? [.. Enumerable.Range(0, MaxPathDepth).Select(depth => WithRelativeAssetLinks(page, depth))]
            : [];
    }

    /// <summary>The folder that the build writes the console to, next to the server's assembly.</summary>
    public static string DefaultFolder => Path.Combine(AppContext.BaseDirectory, "console");

    /// <summary>The relative paths of all files.</summary>
    public ImmutableArray<string> Paths => _files.Keys;

    /// <summary>The <c>index.html</c> document that is served for every console URL, or null if the console is not built.</summary>
    public ConsoleAsset? IndexPage => _files.GetValueOrDefault("index.html");

    /// <summary>
    /// Returns <c>index.html</c> for a URL that is <paramref name="depth"/> levels below the console's root. The page uses relative asset
    /// links, because only the browser knows the console's base path.
    /// </summary>
    public ConsoleAsset? GetIndexPage(int depth) => _indexPagesByDepth.Length == 0 ? null : _indexPagesByDepth[Math.Min(depth, MaxPathDepth - 1)];

    /// <summary>Loads the files in the folder. The store is empty if the folder does not exist.</summary>
    public static ConsoleAssetStore Load(string folder)
    {
        var files = new Dictionary<string, ConsoleAsset>(StringComparer.Ordinal);
        if (!Directory.Exists(folder)) return new ConsoleAssetStore(files);
        long totalBytes = 0;
        foreach (var path in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            if (!ContentTypesByExtension.TryGetValue(Path.GetExtension(path), out var contentType))
                continue;
            totalBytes += new FileInfo(path).Length;
            if (totalBytes > MaxTotalBytes)
                throw new InvalidDataException($"{folder} is larger than {MaxTotalBytes >> 20} MiB, so it is not a valid console build");
            var name = Path.GetRelativePath(folder, path);
            files[name] = new ConsoleAsset(File.ReadAllBytes(path), contentType, HashedAssetNameRegex.IsMatch(name));
        }

        return new ConsoleAssetStore(files);
    }

    /// <summary>Returns the file with this relative path, such as <c>assets/index-Ab12Cd34.js</c>, or null if there is none.</summary>
    public ConsoleAsset? FindByPath(string relativePath) => _files.GetValueOrDefault(relativePath);

    private static ConsoleAsset WithRelativeAssetLinks(ConsoleAsset page, int depth)
    {
        var prefix = depth == 0 ? "./" : string.Concat(Enumerable.Repeat("../", depth));
        var text = Encoding.UTF8.GetString(page.Content).Replace("\"/assets/", $"\"{prefix}assets/", StringComparison.Ordinal);
        return new ConsoleAsset(Encoding.UTF8.GetBytes(text), page.ContentType, page.HasHashedName);
    }

    // Vite inserts an eight-character content hash before the file extension.
    private static BoundedRegex HashedAssetNameRegex => field ??= new(@"^assets/.*-[A-Za-z0-9_-]{8}\.[a-z]+$");
}

/// <summary>A static file of the web console.</summary>
/// <param name="HasHashedName">
/// Whether the file name contains a content hash. Such a file never changes, so browsers can cache it indefinitely.
/// </param>
internal sealed record ConsoleAsset(byte[] Content, string ContentType, bool HasHashedName)
{
    private readonly Lazy<byte[]> _gzipContent = new(() => Compress(Content));

    /// <summary>The gzip-compressed content, computed on first use.</summary>
    public byte[] GzipContent => _gzipContent.Value;

    private static byte[] Compress(byte[] content)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.SmallestSize, leaveOpen: true)) gzip.Write(content);
        return compressed.ToArray();
    }
}
