using System.Net.Sockets;

namespace Cavra.Actors.Installation.Galaxy;

/// <summary>
/// Runs ansible-galaxy with bubblewrap. It sees the system's programs and the step's folder, but no home directory, environment variables
/// or network, apart from <see cref="GalaxyProxy"/>. It cannot write to the disk, and returns its result as an archive of limited size.
/// </summary>
internal static class GalaxySandbox
{
    private const string ScriptName = "install_requirements.py";
    private const string ArchiveName = "requirements.tar";
    private const string TempBytes = "1073741824";
    private static readonly TimeSpan InstallTimeout = TimeSpan.FromMinutes(5);

    private static readonly string[] SystemPaths =
    [
        "/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache", "/etc/passwd", "/etc/ssl/certs", "/etc/pki/tls/certs",
        "/etc/pki/ca-trust",
    ];

    /// <summary>Installs the entries of the requirements files into <c>requirements</c> in the output directory.</summary>
    /// <exception cref="IOException">The installation failed. The message is suitable for users.</exception>
    internal static async Task InstallAsync(
        string folder, IEnumerable<string> files, string output, GalaxyOptions options, CancellationToken cancellationToken)
    {
        // The path of a Unix socket must be short, so it cannot be next to the output.
        var control = Directory.CreateTempSubdirectory("cavra-galaxy-");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        stop.CancelAfter(InstallTimeout);
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        var (proxy, proxyTask) = (new GalaxyProxy(options), Task.CompletedTask);
        try
        {
            listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(control.FullName, "proxy")));
            listener.Listen();
            proxyTask = proxy.ServeAsync(listener, stop.Token);
            await using (var script = File.Create(Path.Combine(control.FullName, ScriptName)))
            await using (var resource = typeof(GalaxySandbox).Assembly.GetManifestResourceStream("galaxy/" + ScriptName)!)
                await resource.CopyToAsync(script, stop.Token);
            control.CreateSubdirectory("output");
            var galaxy = FindProgram("ansible-galaxy", "ansible-core");
            // Use Ansible's own interpreter. In a virtual environment, such as one from pipx, that is the only one that can import Ansible.
            var interpreter = (await File.ReadAllLinesAsync(galaxy, stop.Token))[0].TrimStart('#', '!')
                .Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var sandbox = BuildArguments(galaxy, folder, control.FullName, options);
            await using (var archive = File.Create(Path.Combine(output, ArchiveName)))
            {
                string[] install = [.. sandbox, "--", .. interpreter, "/run/galaxy/" + ScriptName, galaxy, .. files];
                if (await RunAsync(install, archive, options.MaxInstalledBytes, stop.Token) is { } message)
                    throw new IOException($"Cannot install the playbook's requirements. {proxy.LastProblem ?? message}");
            }
            await ExtractArchiveAsync(sandbox, interpreter, output, stop.Token);
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"Installing the playbook's requirements timed out after {InstallTimeout.TotalMinutes:0} minutes.", error);
        }
        finally
        {
            await stop.CancelAsync();
            await proxyTask;
            control.Delete(recursive: true);
        }
    }

    // The archive is untrusted, so extract it in a second sandbox. With -I, Python does not import modules from the step's folder.
    private static async Task ExtractArchiveAsync(string[] sandbox, string[] interpreter, string output, CancellationToken cancellationToken)
    {
        const string Target = "/run/galaxy/output";
        string[] extract =
            [.. sandbox, "--bind", output, Target, "--", .. interpreter, "-I", "-m", "tarfile", "-e", $"{Target}/{ArchiveName}", Target];
        if (await RunAsync(extract, Stream.Null, long.MaxValue, cancellationToken) is { } message)
            throw new IOException($"Cannot extract the playbook's requirements. {message}");
        File.Delete(Path.Combine(output, ArchiveName));
    }

    private static string[] BuildArguments(string galaxy, string folder, string control, GalaxyOptions options)
    {
        var prefix = Path.GetDirectoryName(Path.GetDirectoryName(galaxy))!;
        var isEnvironment = File.Exists(Path.Combine(prefix, "pyvenv.cfg")) || Directory.Exists(Path.Combine(prefix, "conda-meta"));
        string[] certificates = options.CaFile is not { } file ? []
            : ["--ro-bind", file, "/run/ca.pem", "--setenv", "SSL_CERT_FILE", "/run/ca.pem", "--setenv", "GIT_SSL_CAINFO", "/run/ca.pem"];
        return
        [
            "--unshare-all", "--unshare-user", "--cap-drop", "ALL", "--die-with-parent", "--new-session", "--clearenv",
            "--proc", "/proc", "--remount-ro", "/proc", "--dev", "/dev", "--size", TempBytes, "--tmpfs", "/tmp",
            .. SystemPaths.Concat(isEnvironment ? [prefix] : []).SelectMany(path => new[] { "--ro-bind-try", path, path }),
            "--ro-bind", folder, "/run/folder", "--ro-bind", control, "/run/galaxy", .. certificates,
            "--remount-ro", "/", "--chdir", "/run/folder", "--setenv", "HOME", "/tmp", "--setenv", "LANG", "C.UTF-8",
            "--setenv", "PATH", $"{Path.GetDirectoryName(galaxy)}:/usr/local/bin:/usr/bin:/bin", "--setenv", "ANSIBLE_LOCAL_TEMP", "/tmp/ansible",
            "--setenv", "ANSIBLE_NOCOLOR", "1", "--setenv", "GIT_TERMINAL_PROMPT", "0", "--setenv", "GIT_ALLOW_PROTOCOL", "https",
        ];
    }

    private static Task<string?> RunAsync(string[] arguments, Stream output, long maxOutputBytes, CancellationToken cancellationToken) =>
        BubblewrapProcess.RunAsync(FindProgram("bwrap", "bubblewrap"), arguments, output, maxOutputBytes, cancellationToken);

    private static string FindProgram(string name, string package) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted).Select(directory => Path.Combine(directory, name))
            .FirstOrDefault(File.Exists) is { } path
            ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path
            : throw new IOException($"Cannot install the playbook's requirements, because {name} was not found. Install the {package} package.");
}
