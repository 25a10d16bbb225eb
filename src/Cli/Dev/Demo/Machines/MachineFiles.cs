using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// Builds the root file system of a demo host. Programs are not copied: the host mounts this machine's <c>/usr</c> read-only.
/// </summary>
internal sealed class MachineFiles(string root, MachineSetup setup)
{
    // Use a UID that no real user on this machine has, because resource limits and signal permissions apply per UID across all hosts.
    private const string DeployId = "59213";
    private const string SlowShell = "/etc/slow-shell";
    private const string Restart = "etc/power/shutdown";
    private const string HostKey = "etc/ssh/ssh_host_ed25519_key";
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Program = Private | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;
    private const UnixFileMode Shared = Program | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite | UnixFileMode.StickyBit;
    private static readonly string[] Folders =
    [
        "usr", "proc", "dev", "data", "root", "run/sshd", "tmp", "var/log", "var/tmp", "var/backups", "home/deploy/.ssh",
        "etc/ssh", "etc/init.d", "etc/dev", "etc/alternatives",
    ];
    private static readonly string[] SharedFiles = ["etc/services", "etc/ld.so.cache", "etc/ssl/openssl.cnf"];
    private static readonly string[] Profiles = [".bashrc", ".profile", ".cshrc", ".config/fish/config.fish"];
    private static readonly (string Name, string Target)[] DeviceLinks =
        [("ptmx", "pts/ptmx"), ("fd", "/proc/self/fd"), ("stdin", "/proc/self/fd/0"), ("stdout", "/proc/self/fd/1"), ("stderr", "/proc/self/fd/2")];
    private readonly List<string> _ofDeploy = ["home/deploy", "data"];

    /// <summary>Returns the host's public SSH key as <c>TYPE BASE64</c>.</summary>
    internal static string HostKeyOf(string root) => string.Join(' ', File.ReadAllText(Path.Combine(root, HostKey + ".pub")).Split(' ').Take(2));

    /// <summary>Creates the root directory atomically, so that a directory that exists is always complete.</summary>
    internal static async Task CreateAsync(string root, MachineSetup setup, string clientKey, CancellationToken cancellationToken)
    {
        var temporary = root + ".new";
        if (Directory.Exists(temporary)) Directory.Delete(temporary, recursive: true);
        await new MachineFiles(temporary, setup).WriteAsync(clientKey, cancellationToken);
        Directory.Move(temporary, root);
    }

    /// <summary>Generates a new SSH host key, replacing any existing key as reinstalling a machine would.</summary>
    internal static async Task CreateHostKeyAsync(string root, string name, CancellationToken cancellationToken)
    {
        var path = Path.Combine(root, HostKey);
        File.Delete(path);
        await SystemProgram.RunAsync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "root@" + name, "-f", path], cancellationToken);
    }

    private async Task WriteAsync(string clientKey, CancellationToken cancellationToken)
    {
        foreach (var folder in Folders) Directory.CreateDirectory(At(folder));
        foreach (var link in new[] { "bin", "sbin", "lib", "lib64" }) File.CreateSymbolicLink(At(link), "usr/" + link);
        foreach (var (name, target) in DeviceLinks) File.CreateSymbolicLink(At("etc/dev/" + name), target);
        CopyShared();
        await WriteAccountsAsync(cancellationToken);
        WriteLogin(clientKey);
        Write("etc/motd", $"Welcome to {setup.Name}.\n");
        if (setup.HasWeb) WriteWeb();
        Write("etc/full-disks", string.Concat(setup.FullDisks.Select(d => d + "\n")));
        var disks = setup.FullDisks.Select(d => $"tmpfs {d} tmpfs nosuid,nodev,mode=1777,size=8m\n");
        Write("etc/fstab", MachineText.Read("fstab") + string.Concat(disks) + string.Concat(WriteRootPrograms()));
        foreach (var (path, content) in setup.Files)
        {
            Write(path.TrimStart('/'), content);
            _ofDeploy.Add(Path.GetDirectoryName(path.TrimStart('/'))!);
        }

        await CreateHostKeyAsync(root, setup.Name, cancellationToken);
        await SetRightsAsync(cancellationToken);
    }

    // Set permissions explicitly so that they do not depend on the caller's umask.
    private async Task SetRightsAsync(CancellationToken cancellationToken)
    {
        await SystemProgram.RunAsync("chmod", ["-R", "u+rwX,go+rX,go-w", root], cancellationToken);
        string[] secret = ["etc/shadow", "etc/sudoers", "etc/doas.conf", HostKey, "home/deploy/.ssh/authorized_keys"];
        foreach (var path in secret.Where(p => File.Exists(At(p))))
            File.SetUnixFileMode(At(path), Private);
        if (setup.HasWeb) File.SetUnixFileMode(At("etc/web/tls.key"), Private);
        foreach (var path in Directory.GetFiles(At("etc/init.d")).Append(At(Restart))) File.SetUnixFileMode(path, Program);
        if (setup.ShellDelay > TimeSpan.Zero) File.SetUnixFileMode(At(SlowShell.TrimStart('/')), Program);
        foreach (var path in new[] { "tmp", "var/tmp" }) File.SetUnixFileMode(At(path), Shared);
        await SystemProgram.RunAsync("chown", ["-R", "-h", $"{DeployId}:{DeployId}", .. _ofDeploy.Select(At)], cancellationToken);
    }

    // Copies the `/etc` links and files that programs in `/usr` need.
    private void CopyShared()
    {
        foreach (var link in new DirectoryInfo("/etc/alternatives").EnumerateFiles().Where(f => f.LinkTarget is not null))
            File.CreateSymbolicLink(At("etc/alternatives/" + link.Name), link.LinkTarget!);
        foreach (var path in SharedFiles.Where(p => File.Exists("/" + p)))
            Write(path, File.ReadAllBytes("/" + path));
        File.CreateSymbolicLink(At("etc/os-release"), "../usr/lib/os-release");
    }

    // Configures sudo and doas, the only programs on the host that can gain root, and returns their `fstab` entries.
    private IEnumerable<string> WriteRootPrograms()
    {
        // The host has no syslog, so sudo logs to its own file, which `rc.sh` reads.
        var sudoers = setup.Sudoers.Length == 0 ? "" : "Defaults logfile=/var/log/sudo.log, loglinelen=0\n" + setup.Sudoers;
        var programs = new[] { ("sudo", "etc/sudoers", sudoers), ("doas", "etc/doas.conf", setup.Doas) };
        foreach (var (program, path, content) in programs.Where(p => p.Item3.Length > 0))
        {
            Write(path, content + "\n");
            Write("etc/pam.d/" + program, "auth required pam_unix.so\naccount required pam_unix.so\nsession required pam_permit.so\n");
            var file = SystemProgram.Find(program);
            yield return $"{file} {file} none bind,ro,nodev\n";
        }
    }

    private async Task WriteAccountsAsync(CancellationToken cancellationToken)
    {
        var password = setup.Password.Length == 0 ? "*"
            : (await SystemProgram.RunAsync("openssl", ["passwd", "-6", setup.Password], cancellationToken)).Trim();
        Write("etc/hostname", setup.Name + "\n");
        Write("etc/passwd", $"""
            root:x:0:0:root:/root:/bin/bash
            sshd:x:100:65534::/run/sshd:/usr/sbin/nologin
            deploy:x:{DeployId}:{DeployId}:Deployments:/home/deploy:{(setup.ShellDelay > TimeSpan.Zero ? SlowShell : setup.Shell)}
            robin:x:59214:{DeployId}:Robin, who left:/home/deploy:/bin/bash
            nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin

            """);
        Write("etc/group", $"root:x:0:\ntty:x:5:\ndeploy:x:{DeployId}:\nnogroup:x:65534:\n");
        Write("etc/shadow", "root:*:20000::::::\nsshd:*:20000::::::\ndeploy:" + password + ":20000::::::\nrobin:*:20000::::::\n");
    }

    private void WriteLogin(string clientKey)
    {
        Write("etc/ssh/sshd_config", MachineText.Read("sshd_config") + setup.Sshd + "\n");
        Write("etc/issue.net", setup.Banner.Length > 0 ? setup.Banner + "\n" : "");
        Write("home/deploy/.ssh/authorized_keys", clientKey);
        Write("etc/rc.host", MachineText.Read("rc.sh"));
        Write(Restart, MachineText.Read("power.sh"));
        var delay = setup.ShellDelay.TotalSeconds.ToString(CultureInfo.InvariantCulture);
        if (setup.ShellDelay > TimeSpan.Zero) Write(SlowShell.TrimStart('/'), $"#!/bin/sh\nsleep {delay}\nexec {setup.Shell} \"$@\"\n");
        if (setup.ProfileOutput.Length == 0) return;
        foreach (var path in Profiles)
            Write("home/deploy/" + path, $"echo '{setup.ProfileOutput}'\n");
    }

    private void WriteWeb()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        var request = new CertificateRequest("CN=" + setup.Name, key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(90));
        Write("etc/web/tls.crt", certificate.ExportCertificatePem() + "\n");
        Write("etc/web/tls.key", key.ExportPkcs8PrivateKeyPem() + "\n");
        Write("etc/web/web.conf", "port = 443\nroot = /var/www\ncertificate = /etc/web/tls.crt\nkey = /etc/web/tls.key\n");
        File.CreateSymbolicLink(At("etc/web.conf"), "web/web.conf");
        Write("etc/init.d/web", MachineText.Read("web.sh"));
        Write("var/www/index.html", $"<h1>{setup.Name}</h1>\n");
        Write("var/www/next/index.html", $"<h1>{setup.Name}, next version</h1>\n");
        Write("var/log/web.log", "");
        Directory.CreateDirectory(At("run/web"));
        _ofDeploy.AddRange(["etc/web", "var/www", "var/log/web.log", "run/web"]);
    }

    private string At(string path) => Path.Combine(root, path);

    private void Write(string path, string content) => Write(path, System.Text.Encoding.UTF8.GetBytes(content));

    private void Write(string path, byte[] content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllBytes(At(path), content);
    }
}
