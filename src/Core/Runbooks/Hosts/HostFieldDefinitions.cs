using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using static Cavra.Actors.Runbooks.Targets.RecheckRules<Cavra.Actors.Hosts.InventoryHost, Cavra.Actors.Runbooks.Hosts.HostUse>;
using static Cavra.Actors.Runbooks.Targets.TargetFieldFactory<Cavra.Actors.Hosts.InventoryHost>;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Defines every field of a host. Each entry corresponds to a property of <see cref="InventoryHost"/>.</summary>
public static class HostFieldDefinitions
{
    // Large enough for the longest RSA public key.
    private const int MaxHostKeyLength = 4096;

    public static readonly TargetField<InventoryHost> Address = CreateText(
        "address", "Hostname or IP address", InventoryHostValidator.MaxAddressLength, h => h.Address, (h, v) => h with { Address = v }) with
    {
        Recheck = MustMatch(use => use.Host.Address),
        IsRequired = true,
        IsInSummary = true,
        Validate = h => [InventoryHostValidator.ValidateAddress(h.Address)],
        Option = new("--address", "Hostname or IP address (default: the host's name in the inventory)", "ADDRESS"),
    };

    public static readonly TargetField<InventoryHost> Port = CreateInteger(
        "port", "The SSH port (default: 22)", 1, 65535, h => h.Port, (h, v) => h with { Port = v }) with
    {
        Recheck = MustMatch(use => use.Host.Port),
        IsInSummary = true,
        Option = new("--port", "SSH port (default: 22)", "PORT"),
    };

    public static readonly TargetField<InventoryHost> JumpHost = CreateText(
        "jump_host", "The name of the inventory host to use as an SSH jump host", InventoryHost.MaxNameLength,
        h => h.JumpHost, (h, v) => h with { JumpHost = v }) with
    {
        Recheck = MustMatch(use => use.Host.Jump?.Name),
        IsInSummary = true,
        Validate = InventoryHostValidator.ValidateJumpHost,
        Option = new("--jump", "Name of another host in the inventory to use as a jump host (bastion)", "HOST") { IsListedLast = true },
    };

    public static readonly TargetField<InventoryHost> KeyCredential = CreateCredential(
        "key_credential", "The ID of the credential that contains the SSH private key",
        h => h.KeyCredential, (h, v) => h with { KeyCredential = v }) with
    {
        Recheck = Compare(DescribeKeyChange),
        IsInSummary = true,
        Option = new("--key", "ID of the saved credential that contains the SSH private key (see `cavra credential put`)", "CREDENTIAL"),
    };

    public static readonly TargetField<InventoryHost> HostKeys = CreateList(
        "host_keys", "Trusted SSH host keys, each in the format TYPE BASE64", InventoryHostValidator.MaxHostKeys, MaxHostKeyLength,
        h => h.HostKeys, (h, v) => h with { HostKeys = InventoryHostValidator.ParseHostKeys(v).Keys }) with
    {
        Recheck = Compare(DescribeHostKeyChange),
        IsInSummary = true,
        ValidateInput = keys => InventoryHostValidator.ParseHostKeys((ImmutableArray<string>)keys).Problems,
        Option = new(
            "--host-key",
            "Public SSH host key to trust, in known_hosts format (repeatable). You can also fetch the keys later with `cavra host scan`.",
            "'TYPE BASE64'"),
    };

    public static readonly TargetSchema<InventoryHost> Schema = new()
    {
        Noun = "host",
        CreateDefault = name => new() { Name = name, Address = "", User = "", Environment = TargetEnvironment.Dev },
        ValidateName = InventoryHostValidator.ValidateName,
        Fields =
        [
            Address,
            Port,
            CreateText("user", "The SSH user", InventoryHostValidator.MaxUserNameLength, h => h.User, (h, v) => h with { User = v }) with
            {
                Recheck = MustMatch(use => use.Host.User),
                IsRequired = true,
                IsInSummary = true,
                Validate = h => [InventoryHostValidator.ValidateUser(h.User)],
                Option = new("--user", "SSH user", "USER"),
            },
            JumpHost,
            KeyCredential,
            CreateFlag(
                "certificate", "Whether steps log in with a certificate from the SSH CA instead of a stored key",
                h => h.Certificate, (h, v) => h with { Certificate = v }) with
            {
                Recheck = Compare(DescribeKeyChange),
                IsInSummary = true,
                Option = new(
                    "--certificate",
                    "Log in with short-lived SSH certificates instead of a saved key (see `cavra host ca`). Each certificate can run only the "
                        + "script that was approved for the step."),
            },
            CreateText(
                "login_from", "Source IP addresses and networks allowed to use the certificate, such as 192.0.2.7,198.51.100.0/24 (default: all)",
                InventoryHostValidator.MaxLoginFromLength, h => h.LoginFrom, (h, v) => h with { LoginFrom = v }) with
            {
                Recheck = Compare((use, h) => DescribeDifference("allowed login sources", use.Host.LoginFrom, h.LoginFrom)),
                IsInSummary = true,
                Validate = InventoryHostValidator.ValidateLoginFrom,
                Option = new(
                    "--login-from",
                    "IP addresses or CIDR ranges from which the host accepts certificate logins (used with --certificate; default: any address)",
                    "ADDRESS[/BITS],..."),
            },
            new SshOptionField(
                CreateText(
                    "key_exchange", "Comma-separated SSH key exchange algorithms to offer, such as curve25519-sha256 (default: OpenSSH's default list)",
                    SshKeyExchange.MaxLength, h => h.KeyExchange, (h, v) => h with { KeyExchange = v }) with
                {
                    Validate = h => h.KeyExchange is { } algorithms ? [SshKeyExchange.Validate(algorithms)] : [],
                    Option = new(
                        "--key-exchange",
                        "SSH key exchange algorithms to offer, in order of preference (default: OpenSSH's default list). curve25519-sha256 uses less "
                            + "CPU time, but is not quantum-resistant.",
                        "ALGORITHM,..."),
                },
                "KexAlgorithms",
                planned => planned.KeyExchange,
                (planned, h) => planned with { KeyExchange = h.KeyExchange }),
            CreateFlag(
                "login_profile", "Whether SSH steps get the environment variables that the user's login profile exports (default: false)",
                h => h.LoginProfile, (h, v) => h with { LoginProfile = v }) with
            {
                Recheck = MustMatch(use => use.Host.LoginProfile, isUsed: use => use.CanLoadProfile),
                IsInSummary = true,
                IsAudited = true,
                Option = new(
                    "--login-profile",
                    "Give SSH steps the environment variables that the user's login profile exports, such as PATH (default: no profile is loaded)")
                {
                    IsListedLast = true,
                },
            },
            CreateChoice(
                "become_method", "The privilege escalation method (default: sudo)", h => h.BecomeMethod, (h, v) => h with { BecomeMethod = v }) with
            {
                Recheck = MustMatch(use => use.Host.BecomeMethod.ToWireName(), isUsed: use => use.SwitchesUser),
                IsInSummary = true,
                Option = new("--become-method", "Program used to run commands as another user, for runbook steps that set `become` (default: sudo)"),
            },
            CreateCredential(
                "become_credential", "The ID of the credential that contains the sudo password",
                h => h.BecomeCredential, (h, v) => h with { BecomeCredential = v }) with
            {
                Recheck = MustMatch(
                use => use.Host.BecomeCredential ?? use.Host.SudoCredential, isUsed: use => use.SwitchesUser || use.Host.SudoCredential is not null),
                IsInSummary = true,
                Validate = h => [ValidateCredentialId(h.BecomeCredential) ?? InventoryHostValidator.ValidateBecomePassword(h)],
                Option = new("--become-credential", "ID of the credential that holds the sudo password", "CREDENTIAL"),
            },
            HostKeys,
            CreateDerived("host_key_fingerprints", h => h.HostKeyFingerprints),
            CreateSegment("host", (h, v) => h with { NetworkSegment = v }),
            CreateLabels(
                "Labels that host selectors can match", "Label for selecting the host in runbooks and commands, such as role=web (repeatable)",
                TargetLabels.MaxListLength, TargetLabels.ValidateLabel, (h, v) => h with { Labels = v }),
            CreateEnvironment("host", "Environment the host belongs to", (h, v) => h with { Environment = v }),
            CreateReadOnly<string>("source", h => h.Source, (h, v) => h with { Source = v }) with
            {
                Recheck = Ignore("It does not affect the connection."),
            },
            CreateReadOnly<DateTimeOffset>("missing_since", h => h.MissingSince, (h, v) => h with { MissingSince = v }) with
            {
                Recheck = new RecheckRule<InventoryHost>.Availability(
                    (h, _) => h.MissingSince is null ? null : $"is no longer listed by its source {h.Source}"),
            },
        ],
    };

    /// <summary>The fields that reach the SSH client's configuration. Their order is part of step digests, so add new ones last.</summary>
    public static readonly ImmutableArray<SshOptionField> SshOptions = [.. Schema.Fields.OfType<SshOptionField>()];

    private static string? DescribeKeyChange(HostUse use, InventoryHost host)
    {
        var planned = use.Host.Certificate ? "a certificate" : use.Host.KeyCredential;
        var current = host.Certificate ? "a certificate" : host.KeyCredential;
        return DescribeDifference("key", planned, current);
    }

    // An additional key is harmless, because the step accepts only the planned ones.
    private static string? DescribeHostKeyChange(HostUse use, InventoryHost host) =>
        use.Host.HostKeys.All(host.HostKeys.Contains) ? null : "trusted host key was replaced or removed";
}
