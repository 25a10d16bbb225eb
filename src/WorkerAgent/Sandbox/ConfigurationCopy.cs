namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Builds the <c>/etc</c> that steps see: a copy of the non-secret files that programs need, made at worker startup, with its own user
/// database. A single folder is used because binding each file separately would cost every step two mounts per file.
/// </summary>
internal sealed class ConfigurationCopy
{
    // Only these entries and those that a runtime links to are copied. Everything else, such as `/etc/shadow`, is excluded.
    private static readonly string[] Names =
    [
        "alternatives", "ca-certificates", "ca-certificates.conf", "debian_version", "gai.conf", "host.conf", "inputrc",
        "ld.so.cache", "ld.so.conf", "ld.so.conf.d", "localtime", "logrotate.conf", "magic", "mime.types", "mke2fs.conf", "netconfig", "networks",
        "nsswitch.conf", "os-release", "perl", "pki/tls", "postgresql-common", "profile", "protocols", "python3", "rpc", "services",
        "ssl/certs", "ssl/openssl.cnf", "terminfo", "timezone", "xattr.conf",
    ];

    // These files are generated, never copied from the machine.
    private static readonly string[] Own = ["resolv.conf", "hosts", "passwd", "group"];

    // Matches the kernel's limit on following symbolic links.
    private const int MostLinks = 40;
    private const UnixFileMode Everyone = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>The content of <c>/etc/hosts</c> for a step that lists no network targets.</summary>
    internal const string LocalHosts = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n";

    private readonly string _root;
    private readonly string _target;
    private readonly HashSet<string> _seen = new(Own, StringComparer.Ordinal);

    private ConfigurationCopy(string root, string target) => (_root, _target) = (root, target);

    /// <summary>Rebuilds the sandbox's <c>/etc</c> from scratch.</summary>
    /// <param name="dataFolder">The worker's data folder.</param>
    /// <param name="root">The machine's root folder.</param>
    /// <returns>The folder to mount as <c>/etc</c>.</returns>
    internal static string Make(string dataFolder, string root = "/")
    {
        var target = Path.Combine(dataFolder, "sandbox", "etc");
        if (Directory.Exists(target))
            Directory.Delete(target, recursive: true);
        MakeFolder(target);
        var copy = new ConfigurationCopy(root, target);
        foreach (var name in Names.Concat(RuntimeConfiguration.LinkedFrom(root)))
            copy.Add(name);
        // Leave `resolv.conf` empty. A step resolves only the targets that it lists, through its own hosts file.
        File.WriteAllText(Path.Combine(target, "resolv.conf"), "");
        File.WriteAllText(Path.Combine(target, "hosts"), LocalHosts);
        WriteUsers(target);
        foreach (var name in Own)
            File.SetUnixFileMode(Path.Combine(target, name), Everyone | UnixFileMode.UserWrite);
        return target;
    }

    // Creates a folder that the step's user can read, regardless of the worker's umask.
    private static void MakeFolder(string path)
    {
        if (!Directory.Exists(path))
            File.SetUnixFileMode(
                Directory.CreateDirectory(path).FullName,
                Everyone | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute
            );
    }

    private static void WriteUsers(string target)
    {
        var user = BubblewrapArguments.InnerUser.ToString(CultureInfo.InvariantCulture);
        File.WriteAllText(
            Path.Combine(target, "passwd"),
            $"root:x:0:0:root:/:/usr/sbin/nologin\ncavra:x:{user}:{user}:cavra step:/work:/bin/sh\nnobody:x:65534:65534:nobody:/:/usr/sbin/nologin\n"
        );
        File.WriteAllText(Path.Combine(target, "group"), $"root:x:0:\ncavra:x:{user}:\nnogroup:x:65534:\n");
    }

    /// <summary>Copies an entry, resolving any symbolic links in its parent folders.</summary>
    /// <param name="name">A path relative to <c>/etc</c>.</param>
    /// <param name="links">The number of symbolic links followed so far.</param>
    private void Add(string name, int links = 0)
    {
        if (links > MostLinks)
            return;
        // A parent folder may be a symbolic link, such as `/etc/ssl/certs` on Fedora. In that case, add the file at the link's target.
        for (var slash = name.IndexOf('/', StringComparison.Ordinal); slash > 0; slash = name.IndexOf('/', slash + 1))
        {
            var folder = Path.Combine(_root, "etc", name[..slash]);
            if (RuntimeConfiguration.PathInEtc(_root, folder) is { } elsewhere)
            {
                Copy(name[..slash], links);
                Add(elsewhere + name[slash..], links + 1);
                return;
            }

            if (!Directory.Exists(folder) || !IsOpenToAll(folder, UnixFileMode.OtherExecute))
                return;
        }

        Copy(name, links);
    }

    private void Copy(string name, int links)
    {
        if (!_seen.Add(name))
            return;
        var (source, target) = (Path.Combine(_root, "etc", name), Path.Combine(_target, name));
        try
        {
            MakeFolder(Path.GetDirectoryName(target)!);
            if (new FileInfo(source).LinkTarget is { } link)
            {
                File.CreateSymbolicLink(target, link);
                if (RuntimeConfiguration.PathInEtc(_root, source) is { } elsewhere)
                    Add(elsewhere, links + 1);
            }
            else if (File.Exists(source) && IsOpenToAll(source, UnixFileMode.OtherRead))
            {
                File.Copy(source, target);
                File.SetUnixFileMode(target, Everyone | UnixFileMode.UserWrite);
            }
            else if (Directory.Exists(source) && IsOpenToAll(source, UnixFileMode.OtherRead | UnixFileMode.OtherExecute))
            {
                foreach (var entry in Directory.EnumerateFileSystemEntries(source))
                    Copy(Path.Combine(name, Path.GetFileName(entry)), links);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Skip entries that the worker cannot read. Its steps must not see them either.
        }
    }

    // Only world-accessible entries are exposed to steps, even if the worker can read others.
    private static bool IsOpenToAll(string path, UnixFileMode rights) => (File.GetUnixFileMode(path) & rights) == rights;
}
