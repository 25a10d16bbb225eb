using System.Collections.Frozen;
using System.IO.Compression;
using System.Text.RegularExpressions;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>
/// The built web console (<c>src/Console</c>), loaded into memory once at startup. It consists of a few files, most of which compress well.
/// </summary>
internal sealed partial class ConsoleFiles
{
    /// <summary>The maximum total size of the files. A larger folder is not a valid console build.</summary>
    public const long MaxBytes = 16 << 20;

    private static readonly FrozenDictionary<string, string> Types = new Dictionary<string, string>
    {
        [".html"] = "text/html; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".svg"] = "image/svg+xml",
        [".png"] = "image/png",
        [".json"] = "application/json",
    }.ToFrozenDictionary();

    // Deeper than the URL of any console page.
    private const int MostFolders = 8;

    private readonly FrozenDictionary<string, ConsoleFile> _files;
    private readonly ConsoleFile[] _pages;

    private ConsoleFiles(Dictionary<string, ConsoleFile> files)
    {
        _files = files.ToFrozenDictionary(StringComparer.Ordinal);
        _pages = files.TryGetValue("index.html", out var page) ? [.. Enumerable.Range(0, MostFolders).Select(folders => Below(page, folders))] : [];
    }

    /// <summary>The folder that the build writes the console to, next to the server's assembly.</summary>
    public static string Folder => Path.Combine(AppContext.BaseDirectory, "console");

    /// <summary>The <c>index.html</c> document that is served for every console URL, or null if the console is not built.</summary>
    public ConsoleFile? Index => _files.GetValueOrDefault("index.html");

    /// <summary>
    /// Returns <c>index.html</c> for a URL that is <paramref name="folders"/> levels below the console's root. The page uses relative asset
    /// links, because only the browser knows the console's base path.
    /// </summary>
    public ConsoleFile? Page(int folders) => _pages.Length == 0 ? null : _pages[Math.Min(folders, MostFolders - 1)];

    /// <summary>Loads the files in the folder. The store is empty if the folder does not exist.</summary>
    public static ConsoleFiles Load(string folder)
    {
        var files = new Dictionary<string, ConsoleFile>(StringComparer.Ordinal);
        if (!Directory.Exists(folder)) return new ConsoleFiles(files);
        long total = 0;
        foreach (var path in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            if (!Types.TryGetValue(Path.GetExtension(path), out var type)) continue;
            total += new FileInfo(path).Length;
            if (total > MaxBytes) throw new InvalidDataException($"{folder} is larger than {MaxBytes >> 20} MiB, so it is not a valid console build");
            var name = Path.GetRelativePath(folder, path);
            files[name] = new ConsoleFile(File.ReadAllBytes(path), type, Hashed().IsMatch(name));
        }

        return new ConsoleFiles(files);
    }

    /// <summary>Returns the file with this relative path, such as <c>assets/index-Ab12Cd34.js</c>, or null if there is none.</summary>
    public ConsoleFile? Find(string name) => _files.GetValueOrDefault(name);

    private static ConsoleFile Below(ConsoleFile page, int folders)
    {
        var way = folders == 0 ? "./" : string.Concat(Enumerable.Repeat("../", folders));
        var text = Encoding.UTF8.GetString(page.Content).Replace("\"/assets/", $"\"{way}assets/", StringComparison.Ordinal);
        return new ConsoleFile(Encoding.UTF8.GetBytes(text), page.Type, page.IsHashed);
    }

    // Vite inserts an eight-character content hash before the file extension.
    [GeneratedRegex(@"^assets/.*-[A-Za-z0-9_-]{8}\.[a-z]+$", RegexOptions.None, 1000)]
    private static partial Regex Hashed();
}

/// <summary>A static file of the web console.</summary>
/// <param name="IsHashed">
/// Whether the file name contains a content hash. Such a file never changes, so browsers can cache it indefinitely.
/// </param>
internal sealed record ConsoleFile(byte[] Content, string Type, bool IsHashed)
{
    private readonly Lazy<byte[]> _gzip = new(() => Compress(Content));

    /// <summary>The gzip-compressed content, computed on first use.</summary>
    public byte[] Gzip => _gzip.Value;

    private static byte[] Compress(byte[] content)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize, leaveOpen: true)) gzip.Write(content);
        return packed.ToArray();
    }
}
