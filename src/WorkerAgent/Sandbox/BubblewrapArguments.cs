using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Builds bwrap's options, which are passed through an in-memory file (<c>--args</c>), and its remaining command line.</summary>
internal static class BubblewrapArguments
{
    /// <summary>bwrap's file descriptors, in the order that the launcher passes them. Credential files follow these.</summary>
    internal const int OptionsDescriptor = 3;

    internal const int SeccompDescriptor = 4;
    internal const int StatusDescriptor = 5;
    internal const int GateDescriptor = 6;

    /// <summary>
    /// The first descriptor for files passed to the sandbox: the hosts file, if the step has network targets, and then its credentials.
    /// </summary>
    internal const int FirstFileDescriptor = 7;

    /// <summary>
    /// The user ID inside the sandbox, regardless of the worker's user. It is not 0, so that programs do not assume they are root.
    /// </summary>
    internal const int InnerUser = 61984;

    internal const string CredentialFolder = "/run/cavra/credentials";
    private const int ConnectionBytes = 1024 * 1024;
    private const string Path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Builds bwrap's command line. <c>argv[0]</c> is the label that lets a restarted worker find the process.</summary>
    internal static ImmutableArray<string> Argv(SandboxRequest request) =>
        [request.Label, "--args", Text(OptionsDescriptor), "--", .. request.Argv];

    /// <summary>Builds the NUL-terminated options that bwrap reads with <c>--args</c>.</summary>
    internal static byte[] Options(SandboxRequest request, string configuration, SandboxFiles files, MachineMasks masks)
    {
        var options = new List<string>(192);
        AddIsolation(options, request);
        AddFiles(options, request, configuration, files, masks);
        AddGivenFiles(options, request);
        // Remount the root read-only last, because the mount points above need a writable root.
        Add(options, "--remount-ro", "/");
        AddEnvironment(options, request);
        Add(options, "--chdir", Folder(request));
        var text = new StringBuilder();
        foreach (var option in options)
            text.Append(option).Append('\0');
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>
    /// Returns the options that set secret environment variables. They follow the other options as separate buffers, so that secrets are
    /// never concatenated with other text.
    /// </summary>
    internal static IEnumerable<ReadOnlyMemory<byte>> SecretOptions(SandboxRequest request)
    {
        foreach (var variable in request.SecretEnvironment)
        {
            yield return Encoding.UTF8.GetBytes($"--setenv\0{variable.Name}\0");
            yield return variable.Value;
            yield return new byte[1];
        }
    }

    private static void AddIsolation(List<string> options, SandboxRequest request)
    {
        Add(options, "--unshare-user", "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--unshare-net", "--unshare-cgroup-try");
        Add(options, "--uid", Text(InnerUser), "--gid", Text(InnerUser), "--cap-drop", "ALL");
        Add(options, "--die-with-parent", "--new-session");
        Add(options, "--seccomp", Text(SeccompDescriptor), "--json-status-fd", Text(StatusDescriptor), "--block-fd", Text(GateDescriptor));
    }

    private static void AddFiles(List<string> options, SandboxRequest request, string configuration, SandboxFiles files, MachineMasks masks)
    {
        if (request.View == MachineView.Host)
        {
            Add(options, "--ro-bind", "/", "/");
            var closing = masks.AddTo(options);
            AddOwnPlaces(options, request);
            AddBinds(options, files);
            options.AddRange(closing);
            return;
        }

        HostView.AddTo(options, configuration);
        if (!request.Network.IsEmpty)
            Add(options, "--ro-bind-data", Text(FirstFileDescriptor), "/etc/hosts");
        Add(options, "--proc", "/proc", "--dev", "/dev");
        // `--dev` creates an unbounded, world-writable tmpfs, so make it read-only and mount a size-limited `/dev/shm`.
        var size = Text(request.Profile.Limits.TemporaryBytes);
        Add(
            options,
            "--size",
            size,
            "--perms",
            "1777",
            "--tmpfs",
            "/dev/shm",
            "--remount-ro",
            "/dev",
            "--size",
            size,
            "--perms",
            "1777",
            "--tmpfs",
            "/tmp"
        );
        Add(options, "--dir", "/run", "--symlink", "/run", "/var/run", "--symlink", "/tmp", "/var/tmp");
        AddBinds(options, files);
    }

    private static void AddBinds(List<string> options, SandboxFiles files)
    {
        foreach (var bind in files.Binds)
            Add(options, bind.IsWritable ? "--bind" : "--ro-bind", bind.Source, bind.Target);
    }

    /// <summary>
    /// Mounts the step's private folders over the real root. <c>/run</c> and <c>/tmp</c> must be replaced because they hold other programs'
    /// control sockets, and a read-only mount does not prevent connecting to a socket.
    /// </summary>
    private static void AddOwnPlaces(List<string> options, SandboxRequest request)
    {
        // Expose the machine's processes only if the step runs as a user that no other process uses.
        if (!request.SeesProcesses)
            Add(options, "--proc", "/proc");
        var size = Text(request.Profile.Limits.TemporaryBytes);
        Add(options, "--dev", "/dev", "--size", size, "--perms", "1777", "--tmpfs", "/dev/shm", "--remount-ro", "/dev");
        Add(options, "--size", size, "--perms", "1777", "--tmpfs", "/tmp", "--size", size, "--perms", "1777", "--tmpfs", "/var/tmp");
        Add(
            options,
            "--size",
            size,
            "--tmpfs",
            "/run",
            "--ro-bind-try",
            "/run/log/journal",
            "/run/log/journal",
            "--ro-bind-try",
            "/run/utmp",
            "/run/utmp"
        );
        if (!request.Network.IsEmpty)
            Add(options, "--ro-bind-data", Text(FirstFileDescriptor), "/etc/hosts");
    }

    private static void AddGivenFiles(List<string> options, SandboxRequest request)
    {
        var next = FirstFileDescriptor + (request.Network.IsEmpty ? 0 : 1);
        // Use separate tmpfs mounts, which stay writable after the root is remounted read-only.
        foreach (var folder in request.HoldsConnection ? [ConnectorConnection.Folder, CredentialFolder] : Array.Empty<string>())
            Add(options, "--size", Text(ConnectionBytes), "--perms", "0700", "--tmpfs", folder);
        foreach (var credential in request.Credentials)
            Add(options, "--perms", "0400", "--file", Text(next++), $"{CredentialFolder}/{credential.Id}");
        foreach (var file in request.Files)
            Add(options, "--perms", "0400", "--file", Text(next++), $"{ConnectorLaunch.Folder}/{file.Name}");
        if (!request.Services.IsDefault && HostView.ServiceProgram is { } program)
            Add(options, "--perms", "0555", "--ro-bind-data", Text(next), program);
    }

    /// <summary>Returns the working directory. A path under <c>/work</c> is mapped to wherever the work folder is mounted.</summary>
    private static string Folder(SandboxRequest request) =>
        request.Cwd == "/work" || request.Cwd.StartsWith("/work/", StringComparison.Ordinal)
            ? request.WorkTarget + request.Cwd["/work".Length..]
            : request.Cwd;

    private static void AddEnvironment(List<string> options, SandboxRequest request)
    {
        Add(options, "--clearenv");
        Add(options, "--setenv", "PATH", Path, "--setenv", "HOME", request.WorkTarget, "--setenv", "LANG", "C.UTF-8", "--setenv", "TERM", "dumb");
        foreach (var (name, value) in request.Environment)
            Add(options, "--setenv", name, value);
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static void Add(List<string> options, params ReadOnlySpan<string> values) => options.AddRange(values);
}
