namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Builds the <c>/etc</c> that steps see: a copy of the non-secret files that programs need, made at worker startup, with its own user
/// database. A single folder is used because binding each file separately would cost every step two mounts per file.
/// </summary>
internal sealed class SandboxEtcBuilder
{
    // Only these entries and those that a runtime links to are copied. Everything else, such as `/etc/shadow`, is excluded.
    private static readonly string[] AllowedEntries =
    [
        "alternatives", "ca-certificates", "ca-certificates.conf", "debian_version", "gai.conf", "host.conf", "inputrc",
        "ld.so.cache", "ld.so.conf", "ld.so.conf.d", "localtime", "logrotate.conf", "magic", "mime.types", "mke2fs.conf", "netconfig", "networks",
        "nsswitch.conf", "os-release", "perl", "pki/tls", "postgresql-common", "profile", "protocols", "python3", "rpc", "services",
        "ssl/certs", "ssl/openssl.cnf", "terminfo", "timezone", "xattr.conf",
    ];

    // These files are generated, never copied from the machine.
    private static readonly string[] GeneratedFiles = ["resolv.conf", "hosts", "passwd", "group"];

    // Matches the kernel's limit on following symbolic links.
    private const int MaxSymlinkDepth = 40;
    private const UnixFileMode WorldReadable = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>The content of <c>/etc/hosts</c> for a step that lists no network targets.</summary>
    internal const string DefaultHostsFile = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n";

    private readonly string _root;
    private readonly string _target;
    private readonly HashSet<string> _seen = new(GeneratedFiles, StringComparer.Ordinal);

    private SandboxEtcBuilder(string root, string target) => (_root, _target) = (root, target);

    /// <summary>Rebuilds the sandbox's <c>/etc</c> from scratch.</summary>
    /// <param name="dataFolder">The worker's data folder.</param>
    /// <param name="root">The machine's root folder.</param>
    /// <returns>The folder to mount as <c>/etc</c>.</returns>
    internal static string BuildEtcFolder(string dataFolder, string root = "/")
    {
        var target = Path.Combine(dataFolder, "sandbox", "etc");
        if (Directory.Exists(target))
            Directory.Delete(target, recursive: true);
        CreateReadableFolder(target);
        var builder = new SandboxEtcBuilder(root, target);
        foreach (var name in AllowedEntries.Concat(RuntimeEtcLinkFinder.FindLinkedEtcPaths(root)))
            builder.AddEntry(name);
        // Leave `resolv.conf` empty. A step resolves only the targets that it lists, through its own hosts file.
        File.WriteAllText(Path.Combine(target, "resolv.conf"), "");
        File.WriteAllText(Path.Combine(target, "hosts"), DefaultHostsFile);
        WriteUserDatabase(target);
        foreach (var name in GeneratedFiles)
            File.SetUnixFileMode(Path.Combine(target, name), WorldReadable | UnixFileMode.UserWrite);
        return target;
    }

    // Creates a folder that the step's user can read, regardless of the worker's umask.
    private static void CreateReadableFolder(string path)
    {
        if (!Directory.Exists(path))
            File.SetUnixFileMode(
                Directory.CreateDirectory(path).FullName,
                WorldReadable | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute
            );
    }

    private static void WriteUserDatabase(string target)
    {
        var user = BubblewrapArgumentBuilder.SandboxUserId.ToString(CultureInfo.InvariantCulture);
        File.WriteAllText(
            Path.Combine(target, "passwd"),
            $"root:x:0:0:root:/:/usr/sbin/nologin\ncavra:x:{user}:{user}:cavra step:/work:/bin/sh\nnobody:x:65534:65534:nobody:/:/usr/sbin/nologin\n"
        );
        File.WriteAllText(Path.Combine(target, "group"), $"root:x:0:\ncavra:x:{user}:\nnogroup:x:65534:\n");
    }

    /// <summary>Copies an entry, resolving any symbolic links in its parent folders.</summary>
    /// <param name="name">A path relative to <c>/etc</c>.</param>
    /// <param name="linkDepth">The number of symbolic links followed so far.</param>
    private void AddEntry(string name, int linkDepth = 0)
    {
        if (linkDepth > MaxSymlinkDepth)
            return;
        // A parent folder may be a symbolic link, such as `/etc/ssl/certs` on Fedora. In that case, add the file at the link's target.
        for (var slash = name.IndexOf('/', StringComparison.Ordinal); slash > 0; slash = name.IndexOf('/', slash + 1))
        {
            var folder = Path.Combine(_root, "etc", name[..slash]);
            if (RuntimeEtcLinkFinder.ResolveLinkIntoEtc(_root, folder) is { } linkTarget)
            {
                CopyEntry(name[..slash], linkDepth);
                AddEntry(linkTarget + name[slash..], linkDepth + 1);
                return;
            }

            if (!Directory.Exists(folder) || !IsWorldAccessible(folder, UnixFileMode.OtherExecute))
                return;
        }

        CopyEntry(name, linkDepth);
    }

    private void CopyEntry(string name, int linkDepth)
    {
        if (!_seen.Add(name))
            return;
        var (source, target) = (Path.Combine(_root, "etc", name), Path.Combine(_target, name));
        try
        {
            CreateReadableFolder(Path.GetDirectoryName(target)!);
            if (new FileInfo(source).LinkTarget is { } link)
            {
                File.CreateSymbolicLink(target, link);
                if (RuntimeEtcLinkFinder.ResolveLinkIntoEtc(_root, source) is { } linkTarget)
                    AddEntry(linkTarget, linkDepth + 1);
            }
            else if (File.Exists(source) && IsWorldAccessible(source, UnixFileMode.OtherRead))
            {
                File.Copy(source, target);
                File.SetUnixFileMode(target, WorldReadable | UnixFileMode.UserWrite);
            }
            else if (Directory.Exists(source) && IsWorldAccessible(source, UnixFileMode.OtherRead | UnixFileMode.OtherExecute))
            {
                foreach (var entry in Directory.EnumerateFileSystemEntries(source))
                    CopyEntry(Path.Combine(name, Path.GetFileName(entry)), linkDepth);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Skip entries that the worker cannot read. Its steps must not see them either.
        }
    }

    // Only world-accessible entries are exposed to steps, even if the worker can read others.
    private static bool IsWorldAccessible(string path, UnixFileMode permissions) => (File.GetUnixFileMode(path) & permissions) == permissions;
}
