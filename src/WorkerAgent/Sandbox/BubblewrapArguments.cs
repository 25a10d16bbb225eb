using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Builds the options of bwrap, which go to it through a file in memory (<c>--args</c>), and the argv that stays.</summary>
internal static class BubblewrapArguments
{
    /// <summary>Descriptors of bwrap, in the order in which the launcher passes them. Credential files follow.</summary>
    internal const int OptionsDescriptor = 3;

    internal const int SeccompDescriptor = 4;
    internal const int StatusDescriptor = 5;
    internal const int GateDescriptor = 6;

    /// <summary>First of the files given by descriptor: the hosts file of a step with network targets, then its credentials.</summary>
    internal const int FirstFileDescriptor = 7;

    /// <summary>Number of the user inside, wherever the worker runs as. Not 0, so that nothing takes itself for root.</summary>
    internal const int InnerUser = 61984;

    internal const string CredentialFolder = "/run/cavra/credentials";
    private const int ConnectionBytes = 1024 * 1024;
    private const string Path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <summary>argv of the bwrap process. Its first element is the label by which a later worker finds it.</summary>
    internal static ImmutableArray<string> Argv(SandboxRequest request) =>
        [request.Label, "--args", Text(OptionsDescriptor), "--", .. request.Argv];

    /// <summary>The options, each ended by NUL, as <c>--args</c> reads them.</summary>
    internal static byte[] Options(SandboxRequest request, string configuration, SandboxFiles files, MachineMasks masks)
    {
        var options = new List<string>(192);
        AddIsolation(options, request);
        AddFiles(options, request, configuration, files, masks);
        AddGivenFiles(options, request);
        // Last, because it closes the root for the mount points made above.
        Add(options, "--remount-ro", "/");
        AddEnvironment(options, request);
        Add(options, "--chdir", Folder(request));
        var text = new StringBuilder();
        foreach (var option in options)
            text.Append(option).Append('\0');
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>What follows the options: variables with secret values, which are never put together with other text.</summary>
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
        // What --dev makes is a tmpfs without a bound that anyone inside may write.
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
    /// What a step has of its own in the real root. Sockets by which other programs take orders stand in /run and /tmp, and a read-only mount does
    /// not keep anyone from connecting to them.
    /// </summary>
    private static void AddOwnPlaces(List<string> options, SandboxRequest request)
    {
        // Only a user that no other process has may see the processes of all.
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
        // File systems of their own stay writable when the root is closed.
        foreach (var folder in request.HoldsConnection ? [ConnectorConnection.Folder, CredentialFolder] : Array.Empty<string>())
            Add(options, "--size", Text(ConnectionBytes), "--perms", "0700", "--tmpfs", folder);
        foreach (var credential in request.Credentials)
            Add(options, "--perms", "0400", "--file", Text(next++), $"{CredentialFolder}/{credential.Id}");
        foreach (var file in request.Files)
            Add(options, "--perms", "0400", "--file", Text(next++), $"{ConnectorLaunch.Folder}/{file.Name}");
        if (!request.Services.IsDefault && HostView.ServiceProgram is { } program)
            Add(options, "--perms", "0555", "--ro-bind-data", Text(next), program);
    }

    /// <summary>The folder to start in; what lies in the step's own folder is meant wherever that stands.</summary>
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
