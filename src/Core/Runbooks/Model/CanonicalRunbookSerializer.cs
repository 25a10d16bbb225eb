using System.Security.Cryptography;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Serializes a runbook to its canonical form: JSON with a fixed field order and default values omitted. Formatting, comments, key order
/// and explicit defaults in the source do not affect it, and it loads back as the same runbook.
/// </summary>
public static class CanonicalRunbookSerializer
{
    public static string ToJson(Runbook runbook) => NormalFormWriter.Serialize(runbook, WriteRunbook);

    /// <summary>Returns the other runbooks whose steps are included in this canonical JSON.</summary>
    public static ImmutableArray<RunbookUse> GetUsedRunbooks(string canonicalJson)
    {
        using var document = JsonDocument.Parse(canonicalJson);
        return !document.RootElement.TryGetProperty("uses", out var uses) ? [] :
        [
            .. uses.EnumerateArray().Select(use => new RunbookUse(
                use.GetProperty("runbook_id").GetString()!,
                use.GetProperty("version").GetInt32(),
                use.TryGetProperty("through", out var through) ? [.. through.EnumerateArray().Select(id => id.GetString()!)] : [])),
        ];
    }

    /// <summary>Computes the runbook's digest: the SHA-256 hash of its canonical JSON, as lowercase hex.</summary>
    public static string ComputeDigest(Runbook runbook) => ComputeDigestFromJson(ToJson(runbook));

    public static string ComputeDigestFromJson(string canonicalJson) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes("cavra.runbook.v1\n" + canonicalJson)));

    private static void WriteRunbook(NormalFormWriter json, Runbook runbook)
    {
        json.WriteString("runbook_id", runbook.RunbookId);
        json.WriteString("title", runbook.Title);
        json.WriteString("description", runbook.Description);
        json.WriteString("owner", runbook.Owner);
        json.WriteStringArray("tags", runbook.Tags);
        if (runbook.Match is { } rule)
            json.WriteObject("match", rule, static (json, match) =>
            {
                json.WriteString("ticket_prefix", match.TicketPrefix);
                json.WriteString("service", match.Service);
            });
        json.WriteStringArray("environments", [.. runbook.Environments.Select(e => e.ToWireName())]);
        json.WriteString("profile", runbook.NamesCriticalProfile ? "prod-critical" : null);
        json.WriteObjectArray("inputs", runbook.Inputs, WriteInputDeclaration);
        json.WriteObject("worker_requirements", runbook.WorkerRequirements, static (json, requirements) =>
        {
            json.WriteStringArray("capabilities", requirements.Capabilities);
            json.WriteString("network_segment", requirements.NetworkSegment);
            json.WriteInteger("max_latency_ms", requirements.MaxLatencyMs);
        });
        json.WriteObjectArray("prechecks", runbook.Prechecks, StepFieldDefinitions.WriteStep);
        json.WriteObjectArray("steps", runbook.Steps, StepFieldDefinitions.WriteStep);
        json.WriteObjectArray("postchecks", runbook.Postchecks, StepFieldDefinitions.WriteStep);
        json.WriteObjectArray("arguments", runbook.Arguments, WriteInputDeclaration);
        json.WriteObjectArray(EnvironmentValue.StoredField, runbook.Values, EnvironmentValue.WriteNormalForm);
        json.WriteObjectArray("uses", runbook.Uses, static (json, use) =>
        {
            json.WriteString("runbook_id", use.RunbookId);
            json.WriteInteger("version", use.Version);
            json.WriteStringArray("through", use.Through);
        });
        if (!runbook.Outputs.IsEmpty)
            json.WriteObject("outputs", runbook.Outputs, static (json, outputs) =>
            {
                foreach (var output in outputs)
                    json.WriteString(output.Name, output.Value);
            });
    }

    internal static void WriteInputDeclaration(NormalFormWriter json, InputDeclaration input)
    {
        json.WriteString("name", input.Name);
        json.WriteString("type", input.Type.ToWireName());
        if (input.Required)
            json.WriteBoolean("required", true);
        if (input.IsSecret is { } isSecret)
            json.WriteBoolean("secret", isSecret);
        WriteInputValue(json, "default", input.Type, input.Default);
        json.WriteString("pattern", input.Pattern);
        json.WriteStringArray("enum", input.Enum);
        if (input.MaxLength != InputDeclaration.DefaultMaxLength)
            json.WriteInteger("max_length", input.MaxLength);
        json.WriteString("description", input.Description);
        WriteInputValue(json, "value", input.Type, input.Value);
    }

    private static void WriteInputValue(NormalFormWriter json, string name, InputType type, string? value)
    {
        if (type == InputType.List && value is not null)
            json.WriteStringArray(name, [.. ListInputExpander.ParseItems(value)!], writeIfEmpty: true);
        else
            json.WriteString(name, value);
    }
}
