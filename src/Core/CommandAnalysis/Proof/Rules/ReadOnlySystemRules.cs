using Cavra.Actors.CommandAnalysis.Reading;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyRuleCatalog;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>Read-only rules for programs that display system state, and for wrappers.</summary>
internal static class ReadOnlySystemRules
{
    private const string SystemdOptions = "lqa --no-pager --no-legend --plain --full --all --quiet --user --system ";
    private const string UnitListOptions = SystemdOptions
        + "r =to --failed --recursive --reverse --after --before --type= --state= --output= --show-types ";
    private const string UnitStatusOptions = UnitListOptions + "=n --lines= --timestamp= ";
    private const string UnitPropertyOptions = SystemdOptions + "=p --property= --value --timestamp= ";

    private const string CertificateOptions = "-in= -inform= -noout -text -issuer -fingerprint -hash -nameopt= -sha1 -sha256 ";
    private const string TrustOptions = "-CAfile= -CApath= -verify_hostname= ";

    public static (string Names, ReadOnlyProgramRule Rule)[] All { get; } =
    [
        .. CreateRules("date hostname dmesg journalctl mount swapon crontab chage sysctl logrotate timedatectl hostnamectl localectl loginctl "
            + "coredumpctl", usesGetopt: true),
        .. CreateRules("pidstat top iotop sar lsof fuser lvs vgs pvs smartctl dpkg dpkg-query apt apt-cache", usesGetopt: false),
        // The service name becomes part of the init script's path, so it must be a plain name. `--status-all` runs every init script.
        .. CreateRules("service", usesGetopt: false, read => read.Options.Count == 0 && read.Operands.TrueForAll(IsPlainName)),
        // Without a cache-only option, yum and dnf download and store repository metadata.
        .. CreateRules("yum dnf", usesGetopt: false, read => read.GetOptionValues("C", "--cacheonly", "--installed").Any()
            || read.Operands is [{ Text: "history" }, ..] or [{ Text: "list" }, { Text: "installed" }, ..]),
        // -V runs a package's verification script. File names and the :expand formatter evaluate macros, which can start programs.
        ("rpm", ForCustomParser(
            "qailRfcd --query --all --info --list --changelog --file --requires --provides --whatprovides= --qf= --queryformat= --last",
            code: IsPlainRpmQuery)),
        // Exclude `getent -s`, which loads a library.
        ("getent", ForGetopt("")),
        // Exclude `-q`, which writes a cache, and `-H` and `-M`, which access the hardware directly.
        ("lspci", ForGetopt("vnkmtbDP =sd")),
        ("systemctl", ForGetopt(UnitStatusOptions + UnitPropertyOptions).WithSubcommands(
            ("status", ForGetopt(UnitStatusOptions)),
            ("show", ForGetopt(UnitPropertyOptions)),
            ("cat is-active is-enabled is-failed", ForGetopt(SystemdOptions)),
            ("is-system-running get-default", ForGetopt(SystemdOptions, "")),
            ("list-units list-unit-files list-timers list-sockets list-jobs list-dependencies list-automounts list-paths",
                ForGetopt(UnitListOptions)))),
        ("openssl", ForCustomParser("").WithSubcommands(
            ("version", ForCustomParser("-a -d", "")),
            ("x509", ForCustomParser(
                CertificateOptions + "-subject -serial -dates -startdate -enddate -checkend= -checkhost= -checkip= -purpose -modulus -pubkey "
                + "-ext= -certopt= -email", "")),
            ("crl", ForCustomParser(CertificateOptions + "-CAfile= -CApath=", "")),
            ("verify", ForCustomParser(TrustOptions + "-untrusted=")),
            ("ciphers", ForCustomParser("-tls1_2 -tls1_3")),
            ("rand", ForCustomParser("", "*")),
            ("s_client", ForCustomParser(
                TrustOptions + "-connect= -servername= -showcerts -brief -starttls= -verify= -verify_return_error -alpn= -status -tls1_2 "
                + "-tls1_3", "") with { SendsInput = true }))),
        // env -i and -u could remove the settings that keep a database session read-only. setsid would outlive the step.
        ("env", ForGetopt("0 =C --null --chdir=").StopOptionsAtFirstOperand() with { IsWrapper = true }),
        .. CreateRules("timeout nice ionice stdbuf", usesGetopt: true).Select(row => (row.Names, row.Rule with { IsWrapper = true })),
        .. CreateRules("time", usesGetopt: false).Select(row => (row.Names, row.Rule with { IsWrapper = true })),
    ];

    private static bool IsPlainRpmQuery(ParsedCommandArguments parsed) =>
        parsed.Options is [{ Name: "q" or "--query" }, ..] && AreAllConstant(parsed.All)
        && !parsed.All.Any(word => word.Text.Contains("expand", StringComparison.Ordinal))
        && !parsed.Operands.Concat(parsed.GetOptionValues("--whatprovides"))
            .Any(word => word.Text is null || word.Text.AsSpan().IndexOfAny('%', ':') >= 0 || word.Text.EndsWith(".rpm", StringComparison.Ordinal));
}
