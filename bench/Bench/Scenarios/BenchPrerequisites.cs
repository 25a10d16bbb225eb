namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Checks what scenarios need from the machine. Each property names what is missing, or is null.</summary>
internal static class BenchPrerequisites
{
    private const string InstallHint = "which ./cavra test --slow installs";

    internal static string? MissingForSshHosts =>
        !Environment.IsPrivilegedProcess ? "root"
        : !File.Exists("/usr/sbin/sshd") ? $"an OpenSSH server, {InstallHint}"
        : null;

    internal static string? MissingForPlaybooks =>
        MissingForSshHosts ?? (File.Exists("/usr/bin/ansible-playbook") ? null : $"Ansible, {InstallHint}");
}
