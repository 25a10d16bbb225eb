using System.Net;
using System.Text.RegularExpressions;
using Cavra.Actors.Clouds;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using static Cavra.Actors.Runbooks.Targets.TargetFieldFactory<Cavra.Actors.Clouds.InventoryCloud>;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>Defines every field of a cloud. The provider and the variables come first, because they set the defaults of other fields.</summary>
public static partial class CloudFieldDefinitions
{
    private const int MaxItems = 32;
    private const int MaxTextLength = 1024;

    private static readonly RecheckRule<InventoryCloud> Pinned =
        new RecheckRule<InventoryCloud>.Exempt("The plan's whole copy of the cloud is compared, so any edit stops a step.");

    public static readonly TargetSchema<InventoryCloud> Schema = new()
    {
        Noun = "cloud",
        CreateDefault = name => new() { Name = name, Environment = TargetEnvironment.Dev },
        ValidateName = KubeClusterValidator.ValidateName,
        Fields =
        [
            CreateEnvironment("cloud", "Environment that the cloud belongs to", (c, v) => c with { Environment = v }),
            .. ListAccessFields().Concat(ListLoginFields()).Select(field => field with { IsAudited = true, Recheck = Pinned }),
            CreateSegment("cloud", (c, v) => c with { NetworkSegment = v }),
            CreateLabels(
                "Cloud labels that you can refer to in access entries and policy requirements",
                "Cloud label, such as team=payments, that you can refer to in access entries and policy requirements (repeatable)",
                TargetLabels.MaxValueLength,
                ValidateLabel,
                (c, v) => c with { Labels = v }),
        ],
    };

    /// <summary>
    /// An edit repeats the values that the earlier provider and variables had set. Returns the cloud with those replaced by the current defaults.
    /// </summary>
    public static InventoryCloud RenewDefaults(InventoryCloud before, InventoryCloud edited)
    {
        var former = CreateDefaults(before);
        var current = CreateDefaults(edited);
        if (current.Endpoints.IsEmpty) return edited;
        if (edited.Endpoints.SequenceEqual(former.Endpoints) && before.Endpoints.SequenceEqual(former.Endpoints))
            edited = edited with { Endpoints = current.Endpoints };
        if (edited.Programs.SequenceEqual(former.Programs) && before.Programs.SequenceEqual(former.Programs))
            edited = edited with { Programs = current.Programs };
        var hasDefaultCheck = edited.CheckCommand == former.CheckCommand && before.CheckCommand == former.CheckCommand;
        return hasDefaultCheck ? edited with { CheckCommand = current.CheckCommand } : edited;
    }

    private static InventoryCloud CreateDefaults(InventoryCloud cloud) =>
        WithVariables(WithProvider(Schema.CreateDefault(cloud.Name), cloud.Provider), cloud.Variables);

    private static TargetField<InventoryCloud>[] ListAccessFields() =>
    [
        new(
            "provider",
            new ChoiceShape("The provider, which sets the default endpoints and programs", CloudProviders.Aws, CloudProviders.Google, CloudProviders.Other),
            c => c.Provider,
            (c, v) => WithProvider(c, (string)v)) { IsRequired = true },
        new(
            "variables",
            new DictionaryShape(
                "The environment variables of every command", new TextShape("", MaxTextLength), MaxItems, new TextShape("", CloudVariables.MaxNameLength)),
            c => c.Variables,
            (c, v) => WithVariables(c, (ImmutableSortedDictionary<string, string>)v))
        {
            Validate = c => c.Variables.Keys.Select(ValidateVariable),
            Option = new("--var", "Environment variable of every command, such as AWS_REGION=eu-west-1 (repeatable)", "KEY=VALUE"),
        },
        CreateList(
            "endpoints", "What commands can connect to, as host:port or *.domain:port (default: the provider's)", MaxItems, 260,
            c => c.Endpoints, (c, v) => c with { Endpoints = v }) with
        {
            Validate = c => c.Endpoints.IsEmpty ? ["is required"] : c.Endpoints.Select(ValidateEndpoint),
            Option = new("--endpoint", "What commands can connect to, such as *.example.com:443 (repeatable; default: the provider's)", "HOST:PORT"),
        },
        CreateList(
            "private_networks", "The private networks that a name pattern can lead to, such as 10.20.0.0/16", MaxItems, 64,
            c => c.PrivateNetworks, (c, v) => c with { PrivateNetworks = v }) with
        {
            Validate = c => c.PrivateNetworks.Select(text => IPNetwork.TryParse(text, out _) ? null : $"{text} is not a network such as 10.20.0.0/16"),
            Option = new("--private-network", "Private network that a name pattern can lead to, such as 10.20.0.0/16 (repeatable)", "CIDR"),
        },
        CreateList(
            "programs", "The cloud's command-line programs (default: the provider's)", MaxItems, 64, c => c.Programs, (c, v) => c with { Programs = v }) with
        {
            Validate = c => c.Programs.IsEmpty ? ["is required"] : c.Programs.Select(ValidateProgram),
            Option = new("--program", "Command-line program of the cloud, such as tofu (repeatable; default: the provider's)", "NAME"),
        },
        CreateName(
            "check_command", "The read that tests a login (default: the provider's)", MaxTextLength,
            c => c.CheckCommand, (c, v) => c with { CheckCommand = v }),
        CreateInteger(
            "memory_gib", "The memory limit of a command, in GiB (default: that of the run's profile)", 1, 64,
            c => c.MemoryGib, (c, v) => c with { MemoryGib = v }),
    ];

    private static TargetField<InventoryCloud>[] ListLoginFields() =>
    [
        CreateCredential(
            "write_credential", "The ID of the credential for approved commands", c => c.WriteCredential, (c, v) => c with { WriteCredential = v }) with
        {
            Validate = c => [(c.WriteCredential ?? c.WriteRole) is null ? "is required, unless write_role is set" : ValidateCredentialId(c.WriteCredential)],
        },
        CreateCredential(
            "read_credential", "The ID of the credential for proven reads. Without it or a read role, reads need approval",
            c => c.ReadCredential, (c, v) => c with { ReadCredential = v }) with
        {
            Validate = c => [ValidateCredentialId(c.ReadCredential), ValidateDiffers(c.ReadCredential, c.WriteCredential)],
        },
        CreateName(
            "token_variable", "The variable that receives the credential, if that is a single token", CloudVariables.MaxNameLength,
            c => c.TokenVariable, (c, v) => c with { TokenVariable = v }) with
        {
            Validate = c => [c.TokenVariable is null ? null : CloudVariables.ValidateName(c.TokenVariable)],
        },
        CreateName(
            "write_role", "The ARN of the AWS role that workers assume for approved commands", MaxTextLength,
            c => c.WriteRole, (c, v) => c with { WriteRole = v }) with
        {
            Validate = c => [ValidateRole(c, c.WriteRole, c.WriteCredential)],
        },
        CreateName(
            "read_role", "The ARN of the AWS role that workers assume for proven reads", MaxTextLength,
            c => c.ReadRole, (c, v) => c with { ReadRole = v }) with
        {
            Validate = c => [ValidateRole(c, c.ReadRole, c.ReadCredential), ValidateDiffers(c.ReadRole, c.WriteRole)],
        },
        CreateInteger(
            "max_role_minutes", "The longest session that the roles allow (default: 60, the limit for a worker that itself has a role)", 60, 720,
            c => c.MaxRoleMinutes, (c, v) => c with { MaxRoleMinutes = v }),
    ];

    private static InventoryCloud WithProvider(InventoryCloud cloud, string provider) => provider switch
    {
        CloudProviders.Aws => cloud with
        {
            Provider = provider,
            Endpoints = ["*.amazonaws.com:443", "*.api.aws:443"],
            Programs = ["aws"],
            CheckCommand = "aws sts get-caller-identity",
        },
        CloudProviders.Google => cloud with
        {
            Provider = provider,
            Endpoints = ["*.googleapis.com:443"],
            Programs = ["gcloud"],
            CheckCommand = "gcloud projects list --limit=1",
        },
        _ => cloud with { Provider = provider },
    };

    /// <summary>A service that is only compatible with S3 has an address of its own, and usually no STS.</summary>
    private static InventoryCloud WithVariables(InventoryCloud cloud, ImmutableSortedDictionary<string, string> variables)
    {
        cloud = cloud with { Variables = variables };
        var address = variables.GetValueOrDefault("AWS_ENDPOINT_URL");
        return cloud.Provider == CloudProviders.Aws && Uri.TryCreate(address, UriKind.Absolute, out var url)
            ? cloud with { Endpoints = [FormattableString.Invariant($"{url.Host}:{url.Port}")], CheckCommand = "aws s3 ls" }
            : cloud;
    }

    private static string? ValidateVariable(string name)
    {
        if (CloudVariables.ValidateName(name) is { } problem)
            return $"{ShapeValidator.QuoteForMessage(name)} {problem}";
        return SecretNameRegex().IsMatch(name) ? $"{name} looks like a secret, and every user can read variables. Put it in the credential" : null;
    }

    private static string? ValidateEndpoint(string endpoint)
    {
        if (!EndpointPattern.IsPattern(endpoint))
            return StepAccessValidator.ValidateNetworkTarget(endpoint);
        return DomainRegex().IsMatch(endpoint) ? StepAccessValidator.ValidateNetworkTarget(endpoint[2..]) : "a pattern must look like *.example.com:443";
    }

    private static string? ValidateProgram(string name) =>
        name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.') ? null : $"{name} must be a program's name, without a path";

    private static string? ValidateLabel(string key, string value) =>
        key is "name" or "kind" ? $"this key is reserved for the cloud's {key}" : TargetLabels.ValidateLabel(key, value);

    private static string? ValidateDiffers(string? read, string? write) =>
        read is not null && read == write ? "must differ from the write login, because reads get it without approval" : null;

    private static string? ValidateRole(InventoryCloud cloud, string? role, string? credential)
    {
        if (role is null)
            return null;
        if (cloud.Provider != CloudProviders.Aws || credential is not null)
            return "applies only to AWS, and replaces the credential";
        return RoleRegex().IsMatch(role) ? null : "must be an ARN such as arn:aws:iam::111122223333:role/cavra-read";
    }

    [GeneratedRegex(@"\Aarn:[a-z-]+:iam::\d{12}:role/[A-Za-z0-9_+=,.@/-]+\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RoleRegex();

    [GeneratedRegex(@"\A\*(\.[A-Za-z0-9-]+)+\.[A-Za-z][A-Za-z0-9-]*:", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DomainRegex();

    [GeneratedRegex(@"(SECRET|TOKEN|PASSWORD|ACCESS_KEY|API_KEY)\z", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SecretNameRegex();
}
