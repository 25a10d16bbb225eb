namespace Cavra.Actors.Importers.Inventories;

/// <summary>The kind of a path, after links are followed.</summary>
public enum InventoryEntryKind
{
    Missing,
    File,
    Directory,

    /// <summary>Something that Ansible might read, but Cavra cannot, such as a link that leaves a repository.</summary>
    Unreadable,
}

/// <summary>The files around an inventory, on a disk or in a commit. Paths have forward slashes, and the root is the empty string.</summary>
public interface IInventoryFileSystem
{
    Task<InventoryEntryKind> GetKindAsync(string path);

    /// <summary>Returns the names in a directory, or null if it cannot be read.</summary>
    Task<IReadOnlyList<string>?> ListAsync(string path);

    /// <summary>Returns a file's content, or null if it cannot be read or is larger than <see cref="HostFile.MaxBytes"/>.</summary>
    Task<byte[]?> ReadAsync(string path);
}

/// <param name="Path">The path within the inventory's directory.</param>
/// <param name="Content">The content, or null if it could not be read.</param>
public sealed record InventoryFile(string Path, byte[]? Content);

/// <summary>The files of an Ansible inventory, in the order in which Ansible reads them.</summary>
public sealed class AnsibleInventoryFiles
{
    internal const string HostDirectory = "host_vars", GroupDirectory = "group_vars";

    private const int MaxEntries = 50_000, MaxDepth = 16, MaxTotalBytes = 64 << 20;

    private static readonly string[] VariableExtensions = ["", ".yml", ".yaml", ".json"];
    private static readonly string[] IgnoredEndings = [".pyc", ".pyo", ".swp", ".bak", "~", ".rpm", ".md", ".txt", ".rst", ".orig", ".cfg", ".retry"];

    private readonly List<InventoryFile> _sources = [];
    private readonly Dictionary<string, List<InventoryFile>> _variableFiles = new(StringComparer.Ordinal);
    private int _entryCount;
    private long _totalBytes;

    /// <summary>Creates an inventory without variable files.</summary>
    public AnsibleInventoryFiles(byte[] content) => _sources.Add(new("", content));

    private AnsibleInventoryFiles() => IsDirectory = true;

    /// <summary>The files that list hosts.</summary>
    public IReadOnlyList<InventoryFile> Sources => _sources;

    internal bool IsDirectory { get; }

    /// <summary>Why some of the files are missing, or null if all were collected.</summary>
    internal string? Problem { get; private set; }

    /// <summary>Collects the variables next to an inventory file.</summary>
    public static async Task<AnsibleInventoryFiles> FromFileAsync(IInventoryFileSystem files, string directory, byte[] content)
    {
        var inventory = new AnsibleInventoryFiles(content);
        await inventory.AddVariablesAsync(files, directory);
        return inventory;
    }

    /// <summary>Collects the inventory files and variables in a directory.</summary>
    public static async Task<AnsibleInventoryFiles> FromDirectoryAsync(IInventoryFileSystem files, string directory)
    {
        var inventory = new AnsibleInventoryFiles();
        await inventory.CollectAsync(files, directory, "", inventory._sources, (name, _) => IsSource(name));
        await inventory.AddVariablesAsync(files, directory);
        return inventory;
    }

    /// <summary>Returns the files for a host or group. Ansible reads only the first of its name's spellings that exists.</summary>
    internal IReadOnlyList<InventoryFile> FindVariableFiles(string directory, string name) =>
        VariableExtensions.Select(extension => _variableFiles.GetValueOrDefault($"{directory}/{name}{extension}"))
            .FirstOrDefault(found => found is not null) ?? [];

    private static bool IsSource(string name) =>
        name is not (HostDirectory or GroupDirectory or "vars_plugins")
        && !IgnoredEndings.Any(ending => name.EndsWith(ending, StringComparison.Ordinal));

    private static bool HoldsVariables(string name, InventoryEntryKind kind) => !name.EndsWith('~')
        && (kind == InventoryEntryKind.Directory ? !Path.HasExtension(name) : VariableExtensions.Contains(Path.GetExtension(name)));

    private static string Join(string directory, string name) => directory.Length == 0 || name.Length == 0 ? directory + name : $"{directory}/{name}";

    private async Task AddVariablesAsync(IInventoryFileSystem files, string root)
    {
        foreach (var directory in new[] { GroupDirectory, HostDirectory })
        {
            var kind = await files.GetKindAsync(Join(root, directory));
            if (kind is InventoryEntryKind.Missing or InventoryEntryKind.File) continue;
            var names = kind == InventoryEntryKind.Directory ? await files.ListAsync(Join(root, directory)) : null;
            if (names is null) Problem ??= $"{directory} cannot be read";
            foreach (var path in (names ?? []).Where(name => name[0] != '.').Select(name => $"{directory}/{name}"))
            {
                if (!TryCountEntry(path)) return;
                var entryKind = await files.GetKindAsync(Join(root, path));
                if (entryKind != InventoryEntryKind.Missing)
                    await AddEntryAsync(files, root, (path, entryKind), _variableFiles[path] = [], HoldsVariables);
            }
        }
    }

    private async Task CollectAsync(
        IInventoryFileSystem files, string root, string directory, List<InventoryFile> found, Func<string, InventoryEntryKind, bool> isRead)
    {
        var names = await files.ListAsync(Join(root, directory));
        if (names is null) found.Add(new(directory, null));
        foreach (var name in (names ?? []).Where(name => name[0] != '.').Order(StringComparer.Ordinal))
        {
            var path = Join(directory, name);
            if (!TryCountEntry(path)) return;
            var kind = await files.GetKindAsync(Join(root, path));
            if (kind != InventoryEntryKind.Missing && isRead(name, kind)) await AddEntryAsync(files, root, (path, kind), found, isRead);
        }
    }

    private async Task AddEntryAsync(
        IInventoryFileSystem files, string root, (string Path, InventoryEntryKind Kind) entry, List<InventoryFile> found,
        Func<string, InventoryEntryKind, bool> isRead)
    {
        if (entry.Kind == InventoryEntryKind.Directory)
        {
            await CollectAsync(files, root, entry.Path, found, isRead);
            return;
        }

        var content = entry.Kind == InventoryEntryKind.File ? await files.ReadAsync(Join(root, entry.Path)) : null;
        _totalBytes += content?.Length ?? 0;
        found.Add(new(entry.Path, content));
    }

    private bool TryCountEntry(string path)
    {
        if (++_entryCount > MaxEntries || _totalBytes > MaxTotalBytes || path.Count(c => c == '/') > MaxDepth)
            Problem ??= $"the inventory has more than {MaxEntries} files, {MaxTotalBytes >> 20} MiB or {MaxDepth} levels of directories";
        return Problem is null;
    }
}
