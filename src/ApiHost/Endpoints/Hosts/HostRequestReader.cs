using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>Reads an inventory host from a JSON request body.</summary>
internal static class HostRequestReader
{
    // Large enough for the longest RSA public key.
    private const int MaxHostKeyLength = 4096;

    private static readonly DictionaryShape LabelShape =
        new("Labels that host selectors can match",
            new TextShape("", InventoryHostValidator.MaxListLabelLength), InventoryHostValidator.MaxLabels,
            new TextShape("", InventoryHostValidator.MaxLabelKeyLength));

    /// <summary>
    /// Returns the host and the version that the request expects to replace. Validation errors are added to <paramref name="body"/>.
    /// </summary>
    public static (InventoryHost Host, long? Version) Read(string name, JsonBody body)
    {
        const int MaxIdLength = Credential.MaxIdLength;
        var (keys, keyProblems) = InventoryHostValidator.ParseHostKeys(body.ReadNameList("host_keys",
            "Trusted SSH host keys, each in the format TYPE BASE64", InventoryHostValidator.MaxHostKeys, MaxHostKeyLength) ?? []);
        foreach (var problem in keyProblems) body.Fail("host_keys", problem);
        var address = body.ReadString("address", "Hostname or IP address", InventoryHostValidator.MaxAddressLength, required: true);
        var user = body.ReadString("user", "The SSH user", InventoryHostValidator.MaxUserNameLength, required: true);
        var host = new InventoryHost
        {
            Name = name,
            Address = address ?? "",
            Port = body.ReadInt32("port", "The SSH port (default: 22)", 1, 65535) ?? 22,
            User = user ?? "",
            Environment = body.OneOf<TargetEnvironment>("environment",
                "The host's environment. Only runs in this environment can use the host", required: true)
                ?? TargetEnvironment.Dev,
            JumpHost = body.ReadString("jump_host", "The name of the inventory host to use as an SSH jump host", InventoryHost.MaxNameLength),
            KeyCredential = body.ReadString("key_credential", "The ID of the credential that contains the SSH private key", MaxIdLength),
            Certificate = body.Flag("certificate", "Whether steps log in with a certificate from the SSH CA instead of a stored key") ?? false,
            LoginFrom = body.ReadString(
                "login_from", "Source IP addresses and networks allowed to use the certificate, such as 192.0.2.7,198.51.100.0/24 (default: all)",
                InventoryHostValidator.MaxLoginFromLength),
            KeyExchange = body.ReadString(
                "key_exchange", "Comma-separated SSH key exchange algorithms to offer, such as curve25519-sha256 (default: OpenSSH's default list)",
                SshKeyExchange.MaxLength),
            LoginProfile = body.Flag("login_profile", "Whether SSH steps get the environment variables that the user's login profile exports (default: false)")
                ?? false,
            BecomeMethod = body.OneOf<BecomeMethod>("become_method", "The privilege escalation method (default: sudo)") ?? BecomeMethod.Sudo,
            BecomeCredential = body.ReadString("become_credential", "The ID of the credential that contains the sudo password", MaxIdLength),
            HostKeys = keys,
            Labels = ReadLabels(body, LabelShape),
        };
        foreach (var (field, message) in InventoryHostValidator.Validate(host))
        {
            // A missing address or user has already been reported as a required field.
            if (field == "address" ? address is not null : field != "user" || user is not null) body.Fail(field, message);
        }

        return (host, body.ReadExpectedVersion());
    }

    public static ImmutableSortedDictionary<string, string> ReadLabels(JsonBody body, DictionaryShape shape)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (body.ReadElement("labels", shape) is not { } labelsJson)
            return labels.ToImmutable();
        foreach (var label in labelsJson.EnumerateObject())
        {
            if (label.Value.ValueKind == JsonValueKind.String) labels[label.Name] = label.Value.GetString()!;
            else body.Fail("labels", "each value must be a string");
        }

        return labels.ToImmutable();
    }
}
