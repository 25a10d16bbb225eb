using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo.Machines;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>
/// Runs real SSH servers in isolated namespaces, like <c>cavra demo hosts</c> but without an installation. The hosts stop on dispose or
/// when this process exits. Concurrent test runs and a running demo do not interfere with each other. Mark tests that use this class with
/// <see cref="SshHostsFactAttribute"/>.
/// </summary>
public sealed class SshHostFixture : IAsyncDisposable
{
    private const string FolderPrefix = "cavra-hosts-";
    private const int FirstHostNumber = 11;

    // OpenSSH's default key exchange takes most of a login's CPU time. The tests that use the demo hosts still cover it.
    private const string FastKeyExchangeConfig = "KexAlgorithms -sntrup761*";
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(60);
    private readonly string _folder;
    private readonly IDisposable _ownerLock;
    private readonly DemoHostGroup _group;

    private SshHostFixture(string folder, IDisposable ownerLock) =>
        (_folder, _ownerLock, _group) = (folder, ownerLock, new DemoHostGroup(folder) { StopsOnExit = true });

    /// <summary>The hosts, in the order in which they were requested.</summary>
    public IReadOnlyList<SshHost> All { get; private set; } = [];

    /// <summary>The path of the private key that can log in to every host.</summary>
    public string KeyFile => _group.KeyFile;

    /// <summary>The path of a configuration file for <c>ssh -F</c> that defines each host by name.</summary>
    public string SshConfigPath => DemoSshConfigWriter.GetConfigPath(_folder);

    public SshHost this[string name] => All.Single(h => h.Name == name);

    /// <summary>Starts default hosts named host-1, host-2 and so on, and waits until they accept connections.</summary>
    public static Task<SshHostFixture> StartAsync(int count) => StartAsync([.. Enumerable.Range(1, count).Select(n => new SshHostOptions($"host-{n}"))]);

    /// <summary>Starts the hosts and waits until they accept connections.</summary>
    public static async Task<SshHostFixture> StartAsync(params IReadOnlyList<SshHostOptions> hostOptions)
    {
        var hosts = await CreateInNewFolderAsync();
        try
        {
            var machines = await hosts._group.StartAsync([.. hostOptions.Select(ToDemoHostOptions)], CancellationToken.None);
            hosts.All = [.. machines.Select(m => new SshHost(m.Name, m.Address, m.HostKey, hosts._group.GetRootDirectory(m.Name)))];
            return hosts;
        }
        catch
        {
            await hosts.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command on a host with the OpenSSH client.</summary>
    public async Task<SshCommandResult> RunCommandAsync(string hostName, string command)
    {
        using var ssh = StartCommand(hostName, command);
        using var timeout = new CancellationTokenSource(CommandTimeout);
        var error = ssh.StandardError.ReadToEndAsync(timeout.Token);
        var output = await ssh.StandardOutput.ReadToEndAsync(timeout.Token);
        await ssh.WaitForExitAsync(timeout.Token);
        return new SshCommandResult(ssh.ExitCode, output, await error);
    }

    /// <summary>Starts a command on a host. The caller must read its output.</summary>
    public Process StartCommand(string hostName, string command) => Process.Start(
        new ProcessStartInfo("ssh", ["-F", SshConfigPath, hostName, command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;

    /// <summary>Returns the path of a host's network namespace.</summary>
    public string GetNetworkNamespace(string name) => $"/proc/{DemoHostProcessManager.FindProcessId(_group.GetRootDirectory(name))}/ns/net";

    /// <summary>Adds IP addresses to a host. The same SSH server listens on all of them.</summary>
    /// <returns>The new addresses.</returns>
    public async Task<IReadOnlyList<string>> AddAddressesAsync(string name, int count)
    {
        var primaryAddress = this[name].Address;
        var network = primaryAddress[..(primaryAddress.LastIndexOf('.') + 1)];
        string[] addresses = [.. Enumerable.Range(FirstHostNumber + All.Count, count).Select(number => $"{network}{number}")];
        var namespaceArgument = "--net=" + GetNetworkNamespace(name);
        foreach (var address in addresses)
            await DemoPrograms.RunAsync("nsenter", [namespaceArgument, "ip", "address", "add", address + "/24", "dev", "eth0"], CancellationToken.None);
        return addresses;
    }

    /// <summary>Stops a host immediately, like a power failure. The host's files are preserved.</summary>
    public Task KillHostAsync(string name) => _group.KillHostAsync(name, CancellationToken.None);

    /// <summary>Restarts a host that was killed.</summary>
    public Task RestartHostAsync(string name) => _group.RestartHostAsync(name, CancellationToken.None);

    /// <summary>Generates a new host key and restarts the host. <see cref="SshHost.HostKey"/> still returns the previous key.</summary>
    public async Task ChangeHostKeyAsync(string name)
    {
        await KillHostAsync(name);
        await DemoHostRootBuilder.CreateHostKeyAsync(_group.GetRootDirectory(name), name, CancellationToken.None);
        await RestartHostAsync(name);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _group.RemoveAsync(CancellationToken.None);
        File.Delete(GetOwnerLockPath(_folder));
        _ownerLock.Dispose();
    }

    private static DemoHostOptions ToDemoHostOptions(SshHostOptions options, int index) => new(options.Name, FirstHostNumber + index)
    {
        ShellDelay = options.ShellDelay,
        Banner = options.Banner,
        ProfileOutput = options.ProfileOutput,
        Shell = options.Shell,
        FullDisks = options.HasFullDisks ? ["/data", "/tmp"] : [],
        HasWebServer = options.HasWebServer,
        // sshd uses the first value of a setting, so a test can override the default.
        ExtraSshdConfig = $"{options.ExtraSshdConfig}\n{FastKeyExchangeConfig}",
        Sudoers = options.Sudoers,
        DoasConfig = options.DoasConfig,
        Password = options.Password,
    };

    /// <summary>Removes the hosts that killed test runs left behind.</summary>
    public static async Task RemoveAbandonedHostsAsync()
    {
        using var foldersLock = await AcquireFoldersLockAsync();
        await RemoveUnownedFoldersAsync();
    }

    // Prevents another process from removing a new folder as abandoned before its owner has locked it.
    private static Task<IDisposable> AcquireFoldersLockAsync() =>
        DemoHostFileLock.AcquireAsync(Path.Combine(Path.GetTempPath(), FolderPrefix + "lock"), CancellationToken.None);

    private static async Task<SshHostFixture> CreateInNewFolderAsync()
    {
        using var foldersLock = await AcquireFoldersLockAsync();
        await RemoveUnownedFoldersAsync();
        var folder = Directory.CreateTempSubdirectory(FolderPrefix).FullName;
        return new SshHostFixture(folder, DemoHostFileLock.TryAcquire(GetOwnerLockPath(folder))!);
    }

    // Hosts stop with the process that created them, but a killed process leaves its folder and network bridge behind.
    private static async Task RemoveUnownedFoldersAsync()
    {
        foreach (var folder in Directory.GetDirectories(Path.GetTempPath(), FolderPrefix + "*"))
        {
            using var ownerLock = DemoHostFileLock.TryAcquire(GetOwnerLockPath(folder));
            if (ownerLock is null) continue;
            await new DemoHostGroup(folder).RemoveAsync(CancellationToken.None);
            File.Delete(GetOwnerLockPath(folder));
        }
    }

    // The lock file is next to the folder. Inside the folder, it would be deleted early during cleanup, and other processes would treat the
    // remaining files as abandoned.
    private static string GetOwnerLockPath(string folder) => folder + ".lock";
}

/// <summary>The result of a command on an SSH host.</summary>
/// <param name="ExitCode">The exit code of the command, or 255 if the connection failed.</param>
public sealed record SshCommandResult(int ExitCode, string Output, string Error);
