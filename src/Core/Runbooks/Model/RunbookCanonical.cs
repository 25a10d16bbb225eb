using System.Security.Cryptography;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Serializes a runbook to its canonical form: JSON with a fixed field order and default values omitted. Formatting, comments, key order
/// and explicit defaults in the source do not affect it, and it loads back as the same runbook.
/// </summary>
public static class RunbookCanonical
{
    public static string ToJson(Runbook runbook) => NormalFormWriter.Write(runbook, Write);

    /// <summary>Returns the other runbooks whose steps are included in this canonical JSON.</summary>
    public static ImmutableArray<RunbookUse> Uses(string canonicalJson)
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

    /// <summary>Returns the digests of the folder archives that the steps in this canonical JSON refer to.</summary>
    public static ImmutableArray<string> Folders(string canonicalJson) => !canonicalJson.Contains($"\"{StepFolder.Field}\":", StringComparison.Ordinal) ? []
        : RunbookLoader.LoadStored(canonicalJson).Runbook is { } runbook ? StepFolder.Digests(runbook) : [];

    /// <summary>Computes the runbook's digest: the SHA-256 hash of its canonical JSON, as lowercase hex.</summary>
    public static string Digest(Runbook runbook) => DigestOf(ToJson(runbook));

    public static string DigestOf(string canonicalJson) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes("cavra.runbook.v1\n" + canonicalJson)));

    private static void Write(NormalFormWriter json, Runbook runbook)
    {
        json.Text("runbook_id", runbook.RunbookId);
        json.Text("title", runbook.Title);
        json.Text("description", runbook.Description);
        json.Text("owner", runbook.Owner);
        if (runbook.Match is { } rule)
            json.Object("match", rule, static (json, match) =>
            {
                json.Text("ticket_prefix", match.TicketPrefix);
                json.Text("service", match.Service);
            });
        json.Texts("environments", [.. runbook.Environments.Select(e => e.WireName())]);
        json.List("inputs", runbook.Inputs, Input);
        json.Object("worker_requirements", runbook.WorkerRequirements, static (json, needs) =>
        {
            json.Texts("capabilities", needs.Capabilities);
            json.Text("network_segment", needs.NetworkSegment);
            json.Number("max_latency_ms", needs.MaxLatencyMs);
        });
        json.List("prechecks", runbook.Prechecks, StepFields.Write);
        json.List("steps", runbook.Steps, StepFields.Write);
        json.List("postchecks", runbook.Postchecks, StepFields.Write);
        json.List("arguments", runbook.Arguments, Input);
        json.List(EnvironmentValue.StoredField, runbook.Values, EnvironmentValue.Write);
        json.List("uses", runbook.Uses, static (json, use) =>
        {
            json.Text("runbook_id", use.RunbookId);
            json.Number("version", use.Version);
            json.Texts("through", use.Through);
        });
        if (!runbook.Outputs.IsEmpty)
            json.Object("outputs", runbook.Outputs, static (json, outputs) =>
            {
                foreach (var output in outputs)
                    json.Text(output.Name, output.Value);
            });
    }

    internal static void Input(NormalFormWriter json, InputDeclaration input)
    {
        json.Text("name", input.Name);
        json.Text("type", input.Type.WireName());
        if (input.Required)
            json.Flag("required", true);
        Value(json, "default", input.Type, input.Default);
        json.Text("pattern", input.Pattern);
        json.Texts("enum", input.Enum);
        if (input.MaxLength != InputDeclaration.DefaultMaxLength)
            json.Number("max_length", input.MaxLength);
        json.Text("description", input.Description);
        Value(json, "value", input.Type, input.Value);
    }

    private static void Value(NormalFormWriter json, string name, InputType type, string? value)
    {
        if (type == InputType.List && value is not null)
            json.Texts(name, [.. ListInputs.Read(value)!], always: true);
        else
            json.Text(name, value);
    }
}
