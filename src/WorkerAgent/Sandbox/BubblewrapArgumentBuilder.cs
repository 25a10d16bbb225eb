using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Builds bwrap's options, which are passed through an in-memory file (<c>--args</c>), and its remaining command line.</summary>
internal static class BubblewrapArgumentBuilder
{
    /// <summary>bwrap's file descriptors, in the order that the launcher passes them. Credential files follow these.</summary>
    internal const int OptionsDescriptor = 3;

    internal const int SeccompDescriptor = 4;
    internal const int StatusDescriptor = 5;
    internal const int BarrierDescriptor = 6;

    /// <summary>
    /// The first descriptor for files passed to the sandbox: the hosts file, if the sandbox needs one, and then its credentials.
    /// </summary>
    internal const int FirstFileDescriptor = 7;

    /// <summary>
    /// The user ID inside the sandbox, regardless of the worker's user. It is not 0, so that programs do not assume they are root.
    /// </summary>
    internal const int SandboxUserId = 61984;

    internal const string CredentialFolder = "/run/cavra/credentials";
    private const int ConnectionTmpfsBytes = 1024 * 1024;
    internal const string DefaultSearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>Builds bwrap's command line. <c>argv[0]</c> is the label that lets a restarted worker find the process.</summary>
    internal static ImmutableArray<string> BuildArgv(SandboxRequest request) =>
        [request.Label, "--args", FormatNumber(OptionsDescriptor), "--", .. request.Argv];

    /// <summary>Builds the NUL-terminated options that bwrap reads with <c>--args</c>.</summary>
    internal static byte[] BuildOptions(SandboxRequest request, string configuration, SandboxMountSet files, PrivatePathMasker masks)
    {
        var options = new List<string>(192);
        AddIsolationOptions(options, request);
        AddFileSystemOptions(options, request, configuration, files, masks);
        AddDescriptorFiles(options, request);
        // Remount the root read-only last, because the mount points above need a writable root.
        AddOptions(options, "--remount-ro", "/");
        AddEnvironment(options, request);
        AddOptions(options, "--chdir", ResolveWorkingDirectory(request));
        var text = new StringBuilder();
        foreach (var option in options)
            text.Append(option).Append('\0');
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>
    /// Returns the options that set secret environment variables. They follow the other options as separate buffers, so that secrets are
    /// never concatenated with other text.
    /// </summary>
    internal static IEnumerable<ReadOnlyMemory<byte>> BuildSecretOptions(SandboxRequest request)
    {
        foreach (var variable in request.SecretEnvironment)
        {
            yield return Encoding.UTF8.GetBytes($"--setenv\0{variable.Name}\0");
            yield return variable.Value;
            yield return new byte[1];
        }
    }

    private static void AddIsolationOptions(List<string> options, SandboxRequest request)
    {
        AddOptions(options, "--unshare-user", "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--unshare-net", "--unshare-cgroup-try");
        AddOptions(options, "--uid", FormatNumber(SandboxUserId), "--gid", FormatNumber(SandboxUserId), "--cap-drop", "ALL");
        AddOptions(options, "--die-with-parent", "--new-session");
        AddOptions(options, "--seccomp", FormatNumber(SeccompDescriptor), "--json-status-fd", FormatNumber(StatusDescriptor), "--block-fd",
            FormatNumber(BarrierDescriptor));
    }

    private static void AddFileSystemOptions(
        List<string> options, SandboxRequest request, string configuration, SandboxMountSet files, PrivatePathMasker masks)
    {
        if (request.View == MachineView.Host)
        {
            AddOptions(options, "--ro-bind", "/", "/");
            var finalOptions = masks.AddMaskOptions(options);
            AddPrivateMounts(options, request);
            AddBindMounts(options, files);
            options.AddRange(finalOptions);
            return;
        }

        SandboxSystemMounts.AddMountOptions(options, configuration);
        if (request.NeedsHostsFile)
            AddOptions(options, "--ro-bind-data", FormatNumber(FirstFileDescriptor), "/etc/hosts");
        // `SandboxStartBarrier` depends on `--dev`: with it, bwrap assigns the final user ID only after all mounts are in place.
        AddOptions(options, "--proc", "/proc", "--dev", "/dev");
        if (request.HoldsConnection)
        {
            // Every mount costs CPU time for each host of a step, so an SSH client gets only what it needs.
            AddOptions(options, "--remount-ro", "/dev", "--dir", request.WorkMountPath);
            return;
        }

        // `--dev` creates an unbounded, world-writable tmpfs, so make it read-only and mount a size-limited `/dev/shm`.
        var size = FormatNumber(request.Profile.Limits.TemporaryBytes);
        AddOptions(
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
        AddOptions(options, "--dir", "/run", "--symlink", "/run", "/var/run");
        // A mount below a symbolic link would end up elsewhere, and could not be verified from outside.
        if (files.Binds.Any(bind => bind.Target.StartsWith("/var/tmp/", StringComparison.Ordinal)))
            AddOptions(options, "--size", size, "--perms", "1777", "--tmpfs", "/var/tmp");
        else
            AddOptions(options, "--symlink", "/tmp", "/var/tmp");
        AddBindMounts(options, files);
    }

    private static void AddBindMounts(List<string> options, SandboxMountSet files)
    {
        foreach (var bind in files.Binds)
        {
            if (bind.IsOverlay)
                AddOptions(options, "--overlay-src", bind.Source, "--tmp-overlay", bind.Target);
            else
                AddOptions(options, bind.IsWritable ? "--bind" : "--ro-bind", bind.Source, bind.Target);
        }
    }

    /// <summary>
    /// Mounts the step's private folders over the real root. <c>/run</c> and <c>/tmp</c> must be replaced because they hold other programs'
    /// control sockets, and a read-only mount does not prevent connecting to a socket.
    /// </summary>
    private static void AddPrivateMounts(List<string> options, SandboxRequest request)
    {
        // Expose the machine's processes only if the step runs as a user that no other process uses.
        if (!request.CanSeeAllProcesses)
            AddOptions(options, "--proc", "/proc");
        var size = FormatNumber(request.Profile.Limits.TemporaryBytes);
        AddOptions(options, "--dev", "/dev", "--size", size, "--perms", "1777", "--tmpfs", "/dev/shm", "--remount-ro", "/dev");
        AddOptions(options, "--size", size, "--perms", "1777", "--tmpfs", "/tmp", "--size", size, "--perms", "1777", "--tmpfs", "/var/tmp");
        AddOptions(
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
        if (request.NeedsHostsFile)
            AddOptions(options, "--ro-bind-data", FormatNumber(FirstFileDescriptor), "/etc/hosts");
    }

    private static void AddDescriptorFiles(List<string> options, SandboxRequest request)
    {
        var nextDescriptor = FirstFileDescriptor + (request.NeedsHostsFile ? 1 : 0);
        // Use separate tmpfs mounts, which stay writable after the root is remounted read-only.
        foreach (var folder in request.HoldsConnection ? [ConnectorConnection.SocketDirectory, CredentialFolder] : Array.Empty<string>())
            AddOptions(options, "--size", FormatNumber(ConnectionTmpfsBytes), "--perms", "0700", "--tmpfs", folder);
        foreach (var credential in request.Credentials)
            AddOptions(options, "--perms", "0400", "--file", FormatNumber(nextDescriptor++), $"{CredentialFolder}/{credential.Id}");
        foreach (var file in request.Files)
            AddOptions(options, "--perms", "0400", "--file", FormatNumber(nextDescriptor++), $"{ConnectorLaunch.FilesDirectory}/{file.Name}");
        if (request.PipedContent is not null)
            AddOptions(options, "--perms", "0400", "--file", FormatNumber(nextDescriptor++), Sessions.PipedInput.Path);
        if (!request.Services.IsDefault && SandboxSystemMounts.SystemctlPath is { } program)
            AddOptions(options, "--perms", "0555", "--ro-bind-data", FormatNumber(nextDescriptor), program);
    }

    /// <summary>Returns the working directory. A path under <c>/work</c> is mapped to wherever the work folder is mounted.</summary>
    private static string ResolveWorkingDirectory(SandboxRequest request) =>
        request.Cwd == "/work" || request.Cwd.StartsWith("/work/", StringComparison.Ordinal)
            ? request.WorkMountPath + request.Cwd["/work".Length..]
            : request.Cwd;

    private static void AddEnvironment(List<string> options, SandboxRequest request)
    {
        AddOptions(options, "--clearenv");
        AddOptions(options, "--setenv", "PATH", DefaultSearchPath, "--setenv", "HOME", request.WorkMountPath, "--setenv", "LANG", "C.UTF-8",
            "--setenv", "TERM", "dumb");
        foreach (var (name, value) in request.Environment)
            AddOptions(options, "--setenv", name, value);
    }

    private static string FormatNumber(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static void AddOptions(List<string> options, params ReadOnlySpan<string> values) => options.AddRange(values);
}
