using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>Reads an inventory host from a JSON request body.</summary>
internal static class HostBody
{
    // Large enough for the longest RSA public key.
    private const int MaxKeyText = 4096;

    private static readonly TableShape LabelShape =
        new("Labels that host selectors can match",
            new TextShape("", HostRules.MaxLabelWords), HostRules.MaxLabels, new TextShape("", HostRules.MaxLabelKey));

    /// <summary>
    /// Returns the host and the version that the request expects to replace. Validation errors are added to <paramref name="body"/>.
    /// </summary>
    public static (InventoryHost Host, long? Version) Read(string name, JsonBody body)
    {
        const int MaxId = Credential.MaxId;
        var (keys, wrong) = HostRules.Keys(body.Names("host_keys",
            "Trusted SSH host keys, each in the format TYPE BASE64", HostRules.MaxHostKeys, MaxKeyText) ?? []);
        foreach (var problem in wrong) body.Fail("host_keys", problem);
        var address = body.Text("address", "Hostname or IP address", HostRules.MaxAddress, required: true);
        var user = body.Text("user", "The SSH user", HostRules.MaxUser, required: true);
        var host = new InventoryHost
        {
            Name = name,
            Address = address ?? "",
            Port = body.Integer("port", "The SSH port (default: 22)", 1, 65535) ?? 22,
            User = user ?? "",
            Environment = body.OneOf<TargetEnvironment>("environment",
                "The host's environment. Only runs in this environment can use the host", required: true)
                ?? TargetEnvironment.Dev,
            JumpHost = body.Text("jump_host", "The inventory host to use as a jump host", InventoryHost.MaxName),
            KeyCredential = body.Text("key_credential", "The ID of the credential that contains the SSH private key", MaxId),
            Certificate = body.Flag("certificate", "Whether steps log in with a certificate from the SSH CA instead of a stored key") ?? false,
            LoginFrom = body.Text(
                "login_from", "Source IP addresses and networks allowed to use the certificate, such as 192.0.2.7,198.51.100.0/24 (default: all)",
                HostRules.MaxLoginFrom),
            BecomeMethod = body.OneOf<BecomeMethod>("become_method", "The privilege escalation method (default: sudo)") ?? BecomeMethod.Sudo,
            BecomeCredential = body.Text("become_credential", "The ID of the credential that contains the sudo password", MaxId),
            HostKeys = keys,
            Labels = Labels(body),
        };
        foreach (var (field, message) in HostRules.Problems(host))
        {
            // A missing address or user has already been reported as a required field.
            if (field == "address" ? address is not null : field != "user" || user is not null) body.Fail(field, message);
        }

        return (host, body.Version());
    }

    private static ImmutableSortedDictionary<string, string> Labels(JsonBody body)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (body.Element("labels", LabelShape) is not { } given) return labels.ToImmutable();
        foreach (var label in given.EnumerateObject())
        {
            if (label.Value.ValueKind == JsonValueKind.String) labels[label.Name] = label.Value.GetString()!;
            else body.Fail("labels", "each value must be a string");
        }

        return labels.ToImmutable();
    }
}
