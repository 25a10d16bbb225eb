using System.Collections.Frozen;
using System.IO.Compression;
using System.Text.RegularExpressions;

namespace Cavra.Actors.ApiHost.Http.ConsolePages;

/// <summary>The built console (<c>src/Console</c>), read into memory once at start: a few files, most of them compressed well.</summary>
internal sealed partial class ConsoleFiles
{
    /// <summary>Most bytes of all files together; a folder that holds more is not the console.</summary>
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

    // More than any page has; an address below them is nobody's.
    private const int MostFolders = 8;

    private readonly FrozenDictionary<string, ConsoleFile> _files;
    private readonly ConsoleFile[] _pages;

    private ConsoleFiles(Dictionary<string, ConsoleFile> files)
    {
        _files = files.ToFrozenDictionary(StringComparer.Ordinal);
        _pages = files.TryGetValue("index.html", out var page) ? [.. Enumerable.Range(0, MostFolders).Select(folders => Below(page, folders))] : [];
    }

    /// <summary>Where the build puts it: beside the host's own assembly.</summary>
    public static string Folder => Path.Combine(AppContext.BaseDirectory, "console");

    /// <summary>The page that every address of the console begins with; null when the console is not built.</summary>
    public ConsoleFile? Index => _files.GetValueOrDefault("index.html");

    /// <summary>
    /// The same for an address so many folders below the console's own. It names its files from there, because only the browser knows below which
    /// path of a server the console lies.
    /// </summary>
    public ConsoleFile? Page(int folders) => _pages.Length == 0 ? null : _pages[Math.Min(folders, MostFolders - 1)];

    /// <summary>Reads the folder; without one there are no files.</summary>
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

    /// <summary>A file by its path below the folder, e.g. <c>assets/index-Ab12Cd34.js</c>.</summary>
    public ConsoleFile? Find(string name) => _files.GetValueOrDefault(name);

    private static ConsoleFile Below(ConsoleFile page, int folders)
    {
        var way = folders == 0 ? "./" : string.Concat(Enumerable.Repeat("../", folders));
        var text = Encoding.UTF8.GetString(page.Content).Replace("\"/assets/", $"\"{way}assets/", StringComparison.Ordinal);
        return new ConsoleFile(Encoding.UTF8.GetBytes(text), page.Type, page.IsHashed);
    }

    // Vite puts eight characters of the content's hash before the extension.
    [GeneratedRegex(@"^assets/.*-[A-Za-z0-9_-]{8}\.[a-z]+$", RegexOptions.None, 1000)]
    private static partial Regex Hashed();
}

/// <summary>
/// One file. With its content's hash in its name (<paramref name="IsHashed"/>) it never changes, and browsers may keep it for good.
/// </summary>
internal sealed record ConsoleFile(byte[] Content, string Type, bool IsHashed)
{
    private readonly Lazy<byte[]> _gzip = new(() => Compress(Content));

    /// <summary>The content, compressed at the first request for it.</summary>
    public byte[] Gzip => _gzip.Value;

    private static byte[] Compress(byte[] content)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize, leaveOpen: true)) gzip.Write(content);
        return packed.ToArray();
    }
}
