using System.Diagnostics;
using System.Net.Sockets;
using Cavra.Actors.Installation.Runtime;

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
    private const int MaxErrorLength = 600;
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

    /// <summary>Runs bubblewrap. Returns the last line of its error output if it fails; otherwise null.</summary>
    private static async Task<string?> RunAsync(string[] arguments, Stream output, long maxOutputBytes, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(FindProgram("bwrap", "bubblewrap"), arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The sandbox can read the environment of its init process, which is a copy of bubblewrap.
        startInfo.Environment.Clear();
        using var process = await StartOnOwnThreadAsync(startInfo);
        try
        {
            process.StandardInput.Close();
            var outputTask = CopyOutputAsync(process, output, maxOutputBytes, cancellationToken);
            var error = new char[16 * MaxErrorLength];
            var length = await process.StandardError.ReadBlockAsync(error, cancellationToken);
            await Task.WhenAll(outputTask, process.StandardError.BaseStream.CopyToAsync(Stream.Null, cancellationToken));
            await process.WaitForExitAsync(cancellationToken);
            var lastLine = new string(error, 0, length).TrimEnd().Split('\n')[^1];
            return process.ExitCode == 0 ? null
                : lastLine.Length == 0 ? $"The sandbox exited with code {process.ExitCode}."
                : new string([.. lastLine.Where(c => !char.IsControl(c)).Take(MaxErrorLength)]);
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }

    private static async Task CopyOutputAsync(Process process, Stream output, long maxBytes, CancellationToken cancellationToken)
    {
        var (buffer, total) = (new byte[64 << 10], 0L);
        try
        {
            while (await process.StandardOutput.BaseStream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                if ((total += count) > maxBytes)
                    throw new IOException($"The playbook's roles and collections exceed {maxBytes >> 20} MiB. Remove entries from requirements.yml.");
                await output.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }
        }
        catch (IOException)
        {
            // Otherwise, the process would block on the full pipe until the timeout.
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    // With --die-with-parent, the sandbox is killed when the thread that started it ends. A thread pool thread can end at any time.
    private static Task<Process> StartOnOwnThreadAsync(ProcessStartInfo startInfo)
    {
        var started = new TaskCompletionSource<Process>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            try
            {
                BubblewrapThread.ClearAmbientCapabilities();
                BubblewrapThread.SelectAppArmorProfile();
                var process = Process.Start(startInfo)!;
                // Wait on a separate handle, because the caller disposes the one that it receives.
                using var watched = Process.GetProcessById(process.Id);
                started.SetResult(process);
                watched.WaitForExit();
            }
            catch (Exception error)
                when (error is System.ComponentModel.Win32Exception or ArgumentException or IOException or UnauthorizedAccessException)
            {
                started.SetException(new IOException($"Cannot start {startInfo.FileName}: {error.Message}", error));
            }
        })
        { IsBackground = true }.Start();
        return started.Task;
    }

    private static string FindProgram(string name, string package) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted).Select(directory => Path.Combine(directory, name))
            .FirstOrDefault(File.Exists) is { } path
            ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path
            : throw new IOException($"Cannot install the playbook's requirements, because {name} was not found. Install the {package} package.");
}
