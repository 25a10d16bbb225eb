using Cavra.Actors.CommandAnalysis.Reading;
using static Cavra.Actors.CommandAnalysis.Proof.ProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ProgramRules;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>Read-only rules for programs that display system state, and for wrappers.</summary>
internal static class MachineRules
{
    private const string Systemd = "lqa --no-pager --no-legend --plain --full --all --quiet --user --system ";
    private const string UnitLists = Systemd + "r =to --failed --recursive --reverse --after --before --type= --state= --output= --show-types ";
    private const string UnitStatus = UnitLists + "=n --lines= --timestamp= ";
    private const string UnitProperties = Systemd + "=p --property= --value --timestamp= ";

    private const string Certificate = "-in= -inform= -noout -text -issuer -fingerprint -hash -nameopt= -sha1 -sha256 ";
    private const string Trust = "-CAfile= -CApath= -verify_hostname= ";

    public static (string Names, ProgramRule Rule)[] All { get; } =
    [
        .. FromRows("date hostname dmesg journalctl mount swapon crontab chage sysctl logrotate timedatectl hostnamectl localectl loginctl "
            + "coredumpctl", usesGetopt: true),
        .. FromRows("pidstat top iotop sar lsof fuser lvs vgs pvs smartctl dpkg dpkg-query apt apt-cache", usesGetopt: false),
        // The service name becomes part of the init script's path, so it must be a plain name. `--status-all` runs every init script.
        .. FromRows("service", usesGetopt: false, read => read.Options.Count == 0 && read.Operands.TrueForAll(IsPlainName)),
        // Without a cache-only option, yum and dnf download and store repository metadata.
        .. FromRows("yum dnf", usesGetopt: false, read => read.Values("C", "--cacheonly", "--installed").Any()
            || read.Operands is [{ Text: "history" }, ..] or [{ Text: "list" }, { Text: "installed" }, ..]),
        // -V runs a package's verification script. File names and the :expand formatter evaluate macros, which can start programs.
        ("rpm", Custom("qailRfcd --query --all --info --list --changelog --file --requires --provides --whatprovides= --qf= --queryformat= --last",
            code: IsPlainRpmQuery)),
        // Exclude `getent -s`, which loads a library.
        ("getent", Getopt("")),
        // Exclude `-q`, which writes a cache, and `-H` and `-M`, which access the hardware directly.
        ("lspci", Getopt("vnkmtbDP =sd")),
        ("systemctl", Getopt(UnitStatus + UnitProperties).With(
            ("status", Getopt(UnitStatus)),
            ("show", Getopt(UnitProperties)),
            ("cat is-active is-enabled is-failed", Getopt(Systemd)),
            ("is-system-running get-default", Getopt(Systemd, "")),
            ("list-units list-unit-files list-timers list-sockets list-jobs list-dependencies list-automounts list-paths", Getopt(UnitLists)))),
        ("openssl", Custom("").With(
            ("version", Custom("-a -d", "")),
            ("x509", Custom(Certificate + "-subject -serial -dates -startdate -enddate -checkend= -checkhost= -checkip= -purpose -modulus -pubkey "
                + "-ext= -certopt= -email", "")),
            ("crl", Custom(Certificate + "-CAfile= -CApath=", "")),
            ("verify", Custom(Trust + "-untrusted=")),
            ("ciphers", Custom("-tls1_2 -tls1_3")),
            ("rand", Custom("", "*")),
            ("s_client", Custom(Trust + "-connect= -servername= -showcerts -brief -starttls= -verify= -verify_return_error -alpn= -status -tls1_2 "
                + "-tls1_3", "") with { SendsInput = true }))),
        // env -i and -u could remove the settings that keep a database session read-only. setsid would outlive the step.
        ("env", Getopt("0 =C --null --chdir=").StopAtOperand() with { IsWrapper = true }),
        .. FromRows("timeout nice ionice stdbuf", usesGetopt: true).Select(row => (row.Names, row.Rule with { IsWrapper = true })),
        .. FromRows("time", usesGetopt: false).Select(row => (row.Names, row.Rule with { IsWrapper = true })),
    ];

    private static bool IsPlainRpmQuery(ReadingArguments read) =>
        read.Options is [{ Name: "q" or "--query" }, ..] && AreKnown(read.All)
        && !read.All.Any(word => word.Text.Contains("expand", StringComparison.Ordinal))
        && !read.Operands.Concat(read.Values("--whatprovides"))
            .Any(word => word.Text is null || word.Text.AsSpan().IndexOfAny('%', ':') >= 0 || word.Text.EndsWith(".rpm", StringComparison.Ordinal));
}
