using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>docs/reference/sandbox.md says what the tables of the code say.</summary>
public sealed class SandboxPageTests
{
    private static readonly (string Control, string How)[] Controls =
    [
        (SandboxControls.Namespaces, "user, PID, IPC, UTS, mount, network and control-group namespaces by bubblewrap"),
        (
            SandboxControls.UidMapping,
            $"outside, user {StepUser.DefaultId} (`CAVRA_SANDBOX__UID`) under a worker of root, else the worker's user; inside {BubblewrapArguments.InnerUser}"
        ),
        (
            SandboxControls.Seccomp,
            "deny list: mounts, namespaces, ptrace, bpf, keys, io_uring, kernel modules, file handles, TIOCSTI, setuid modes, socket families except unix, inet, netlink. Allow list: also every call that is not named"
        ),
        (
            SandboxControls.ReadOnlyRoot,
            "/usr and a copy of the needed parts of /etc, read-only; of the host otherwise only the step's `writable` paths"
        ),
        (
            SandboxControls.EphemeralFiles,
            "/tmp, /var/tmp and /dev/shm in memory, limited. `/work` lasts until the run ends"
        ),
        (SandboxControls.NoCapabilities, "no capabilities, no new privileges, every mount nosuid"),
        (
            SandboxControls.Limits,
            "per process: descriptors, file size, processes, locked memory; no core dumps"
        ),
        (SandboxControls.CleanEnvironment, "PATH, HOME, LANG, TERM and the credentials' variables; three descriptors"),
        (SandboxControls.NoEgress, "an empty network namespace; no `network`"),
        (
            SandboxControls.EgressByList,
            $"an empty network namespace with a listener for each host and port in `network`; at most {EgressProxy.MaxConnections} connections"
        ),
        (
            SandboxControls.Cgroup,
            "processes, memory and processor time of the whole tree, which is killed at the end"
        ),
        (
            SandboxControls.Mac,
            $"AppArmor profile `{AppArmor.StepProfile}`; where it is [loaded](../guides/workers.md#requirements), for every profile"
        ),
    ];

    [Fact]
    public void Page_SaysWhatTheTablesSay() => GeneratedDocument.Difference("docs/reference/sandbox.md", Page()).ShouldBeNull();

    [Fact]
    public void EveryControl_IsExplained() =>
        SandboxProfile.Names.SelectMany(name => SandboxProfile.Find(name)!.Controls).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .ShouldBe(Controls.Select(control => control.Control).Order(StringComparer.Ordinal));

    private static string Page()
    {
        var profiles = SandboxProfile.Names.Select(name => SandboxProfile.Find(name)!).ToList();
        var page = new StringBuilder();
        page.Append(
            """
            # The sandbox

            Made by `SandboxPageTests` from `src/Core/Policy/Sandbox` and `src/WorkerAgent/Sandbox/Probes`; do not edit (set `CAVRA_WRITE_DOCS=1` and run it).

            Every step runs in its own sandbox, made by bubblewrap. A profile is a list of controls. If the machine lacks one, the step is refused with its name (`sandbox.CONTROL`);
            nothing is weakened, except that `CAVRA_SANDBOX__MAC=available` accepts a kernel without AppArmor. 
            `/usr/lib/cavra/Cavra.Actors.WorkerAgent --check-sandbox` proves what a machine provides.

            ## Profiles


            """
        );
        page.Append("| control | ")
            .AppendJoin(" | ", profiles.Select(profile => profile.Name))
            .Append(" | what it is |\n|---|")
            .Insert(page.Length, "---|", profiles.Count)
            .Append("---|\n");
        foreach (var (control, how) in Controls)
            page.Append(CultureInfo.InvariantCulture, $"| `{control}` | ")
                .AppendJoin(" | ", profiles.Select(profile => Place(profile, control)))
                .Append(CultureInfo.InvariantCulture, $" | {how} |\n");
        Row(page, profiles, "system-call filter", profile => profile.Seccomp == SeccompKind.AllowList ? "allow list" : "deny list");
        Row(page, profiles, "proof before a step", profile => profile.Proven ? "yes" : "");
        Row(page, profiles, "processes", profile => $"{profile.Limits.Processes}");
        Row(page, profiles, "memory", profile => Bytes(profile.Limits.MemoryBytes));
        Row(page, profiles, "processors", profile => $"{profile.Limits.CpuPercent / 100.0:0.#}");
        Row(page, profiles, "open files", profile => $"{profile.Limits.OpenFiles}");
        Row(page, profiles, "largest file", profile => Bytes(profile.Limits.FileBytes));
        Row(page, profiles, "/tmp, /dev/shm", profile => Bytes(profile.Limits.TemporaryBytes));
        page.Append(
            $"""

            ## Threat, control, probe

            A program of the worker tries each probe inside a sandbox like the step's; no answer counts as failed. A production step starts only with a proof of this boot and this bwrap
            that is at most {ControlProofs.DefaultMaxAge.TotalMinutes:0} minutes old (`CAVRA_SANDBOX__PROOF_MAX_AGE`); the worker renews it in the background, and tries a slow probe again within seconds.

            | threat | control | probe | what it tries |
            |---|---|---|---|

            """);
        foreach (var probe in ProbeTable.All)
            page.Append(CultureInfo.InvariantCulture, $"| {probe.Threat} | `{probe.Control}` | `{probe.Name}` | {probe.Tries} |\n");
        page.Append(
            CultureInfo.InvariantCulture,
            $"| exhaust the host | `{SandboxControls.Cgroup}` | `{ProbeTable.CgroupProbe}` | from outside: the sandbox is in its groups, and the kernel knows their limits |\n"
        );
        page.Append(
            """

            ## Network targets

            `network: ["db-1:5432"]` opens one host and port, TCP only. The name is resolved once, at the step's start; if that fails, the output says so. Loopback, link-local, cloud
            metadata and group addresses are refused unless `CAVRA_SANDBOX__NETWORK_ALLOW` lists their network; `./cavra up` allows this machine's loopback.

            ## Writable paths

            `writable` opens folders and files of the host. Refused are system folders, `/tmp`, `/run`, `.ssh` and the like, the data directory's own files, the worker's certificate, key, log and policy
            rules, and every path over a symbolic link. A [read-only step](read-only-sql.md#enforcement) gets these paths read-only.

            ## Known limits

            - A unix socket in a `writable` folder is open to the step.
            - All steps of a worker that is not root are one user outside; only namespaces separate them.
            - AppArmor is proven on the kernels of Debian 12 and 13 (`./cavra test Packages/Kernel`), not on that of Ubuntu, which also restricts user namespaces.

            """);
        return page.ToString();
    }

    private static void Row(StringBuilder page, List<SandboxProfile> profiles, string name, Func<SandboxProfile, string> value) =>
        page.Append(CultureInfo.InvariantCulture, $"| {name} | ").AppendJoin(" | ", profiles.Select(value)).Append(" | |\n");

    private static string Place(SandboxProfile profile, string control) =>
        profile.Required.Contains(control) ? "yes" : profile.Wanted.Contains(control) ? "if available" : "";

    private static string Bytes(long bytes)
    {
        const long mebibyte = 1024 * 1024;
        return bytes % (1024 * mebibyte) == 0 ? $"{bytes / (1024 * mebibyte)} GiB" : $"{bytes / mebibyte} MiB";
    }
}
