using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Galaxy;

/// <summary>The roles and collections of a folder's requirements files, in a temporary directory that is added to the folder's archive.</summary>
public sealed class InstalledRequirements : IDisposable
{
    /// <summary>The optional file in a step's folder that pins the content of each role and collection.</summary>
    public const string LockFileName = "requirements.lock";

    private const int MaxLockFileBytes = 1 << 20;
    private static readonly string[] Subdirectories = ["", "roles", "collections"];
    private static readonly string[] FileNames = ["requirements.yml", "requirements.yaml"];

    private InstalledRequirements(string outputDirectory) => OutputDirectory = outputDirectory;

    /// <summary>The directory to pass to <see cref="FolderArchive.Create"/> as additions.</summary>
    public string OutputDirectory { get; }

    /// <summary>One line for each installed item, in the format of the lock file: <c>KIND NAME sha256:DIGEST</c>.</summary>
    public IReadOnlyList<string> LockLines { get; private set; } = [];

    /// <summary>Returns the paths of the requirements files that apply to playbooks in the given directories of a folder.</summary>
    public static List<string> FindFiles(string folder, IReadOnlyCollection<string> playbookDirectories) => playbookDirectories.Count == 0 ? [] :
    [
        .. playbookDirectories.Prepend("").SelectMany(parent => Subdirectories.SelectMany(sub => FileNames.Select(n => Path.Combine(parent, sub, n))))
            .Distinct(StringComparer.Ordinal).Where(path => File.Exists(Path.Combine(folder, path))),
    ];

    /// <summary>Installs the roles and collections that the files list and the folder does not contain.</summary>
    /// <param name="tempDirectory">The directory in which to create the output directory.</param>
    /// <exception cref="IOException">The installation failed. The message is suitable for users.</exception>
    public static async Task<InstalledRequirements> InstallAsync(
        string folder, IReadOnlyList<string> files, string tempDirectory, GalaxyOptions options, CancellationToken cancellationToken)
    {
        if (!OperatingSystem.IsLinux())
            throw new IOException("installing Ansible requirements needs Linux. Use a Linux machine, or copy the roles and collections into the folder.");
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var output = Directory.CreateDirectory(Path.Combine(tempDirectory, $"cavra-requirements-{Guid.NewGuid():N}"), OwnerOnly);
        var installed = new InstalledRequirements(output.FullName);
        try
        {
            await GalaxySandbox.InstallAsync(folder, files, output.FullName, options, cancellationToken);
            installed.LockLines = [.. DescribeItems(output).Order(StringComparer.Ordinal)];
            // Add nothing to the archive of a folder that already contains everything.
            if (installed.LockLines.Count == 0) Directory.Delete(Path.Combine(output.FullName, "requirements"), recursive: true);
            return installed;
        }
        catch
        {
            installed.Dispose();
            throw;
        }
    }

    /// <summary>Verifies that the folder's lock file, if it has one, lists every installed item with the same digest.</summary>
    /// <param name="isRequired">Whether a folder without a lock file is refused.</param>
    /// <exception cref="IOException">An item is not pinned, or its content has changed.</exception>
    public void VerifyLockFile(string folder, bool isRequired)
    {
        var file = new FileInfo(Path.Combine(folder, LockFileName));
        if (!file.Exists && !isRequired) return;
        if (file is { Exists: true, Length: > MaxLockFileBytes }) throw new IOException($"{LockFileName} is larger than 1 MiB.");
        var pinned = file.Exists ? File.ReadAllLines(file.FullName) : [];
        if (LockLines.Except(pinned, StringComparer.Ordinal).FirstOrDefault() is not { } line) return;
        var item = line[..line.LastIndexOf(' ')];
        var problem = !file.Exists ? $"The commit's signature does not cover the downloaded {item}, because the playbook's folder has no {LockFileName}."
            : pinned.Any(other => other.StartsWith(item + " ", StringComparison.Ordinal))
                ? $"The downloaded {item} does not match its digest in {LockFileName}."
                : $"The downloaded {item} is not listed in {LockFileName}.";
        throw new IOException($"{problem} To accept the current content, run `cavra runbook lock FILE`.");
    }

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(OutputDirectory, recursive: true);

    private static IEnumerable<string> DescribeItems(DirectoryInfo output)
    {
        var root = ListDirectories([output], "requirements").ToList();
        var roles = ListDirectories(ListDirectories(root, "roles")).Select(role => (Name: $"role {role.Name}", Directory: role));
        var collections = ListDirectories(ListDirectories(ListDirectories(ListDirectories(root, "collections"), "ansible_collections")))
            .Select(collection => (Name: $"collection {collection.Parent!.Name}.{collection.Name}", Directory: collection));
        // For a collection from Git, ansible-galaxy generates these two files in an order that depends on the file system.
        return roles.Concat(collections)
            .Select(item => $"{item.Name} sha256:{DirectoryPacker.ComputeContentDigest(item.Directory.FullName, ["FILES.json", "MANIFEST.json"])}");
    }

    // The sandbox wrote these directories, so links must not be followed.
    private static IEnumerable<DirectoryInfo> ListDirectories(IEnumerable<DirectoryInfo> parents, string pattern = "*") =>
        parents.SelectMany(parent => parent.EnumerateFileSystemInfos(pattern)).Select(entry => entry is DirectoryInfo { LinkTarget: null } directory
            ? directory
            : throw new IOException($"The installed requirements contain {entry.Name}, which is not the directory of a role or collection."));
}
