using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Checks what scenarios need from the machine. Each property names what is missing, or is null.</summary>
internal static class BenchPrerequisites
{
    private const string InstallHint = "which ./cavra test --slow installs";

    internal static string? MissingForSshHosts =>
        !Environment.IsPrivilegedProcess ? "root"
        : TestPrograms.FindInUsr("/usr/sbin/sshd") is null ? $"an OpenSSH server, {InstallHint}"
        : null;

    internal static string? MissingForPlaybooks =>
        MissingForSshHosts ?? (TestPrograms.FindInUsr("ansible-playbook") is null ? $"Ansible, {InstallHint}" : null);
}
