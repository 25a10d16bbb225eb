using Cavra.Actors.Importers.Awx;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Reads <c>host_vars</c> and <c>group_vars</c>. They mostly hold a playbook's configuration and secrets, which must not become labels:
/// everyone can read a label, and a playbook would prefer it to the current value in its own folder.
/// </summary>
/// <param name="inventoryNames">The variables that the inventory itself sets. They are labels anyway, so the files' values apply to them.</param>
internal sealed class AnsibleVariableReader(AnsibleInventoryFiles files, HashSet<string> inventoryNames, HostFileBuilder builder)
{
    /// <summary>Stands for a list, a mapping or an encrypted value. It is a template that cannot be expanded.</summary>
    public const string UnknownValue = "{{?}}";

    /// <summary>The variable that holds the reason why a host's variables are incomplete. It is inherited like any other.</summary>
    public const string ProblemKey = "ansible_cavra problem";

    /// <summary>The prefix of the variables that only the templates of connection settings can read.</summary>
    public const string HiddenPrefix = "ansible_cavra hidden ";

    private static readonly string[] DescriptiveNames =
    [
        "role", "site", "region", "zone", "datacenter", "dc", "location", "rack", "env", "environment", "stage", "tier", "team", "owner", "cluster",
    ];

    /// <summary>Returns the variables of a mapping. Those from a merge key come first, so that the mapping's own replace them.</summary>
    public static List<KeyValuePair<string, string?>> ReadMap(RawMap map)
    {
        var merged = map["<<"] switch
        {
            RawMap single => [single],
            RawList list => list.Items.OfType<RawMap>().Reverse(),
            _ => [],
        };
        var own = map.Fields.Where(field => field.Name != "<<").Select(field => new KeyValuePair<string, string?>(field.Name, field.Value switch
        {
            RawScalar scalar => scalar.Scalar == ScalarKind.Boolean ? AnsibleBoolean.ToLabelValue(scalar.Text) : scalar.Text,
            RawMap { Fields: [{ Name: "__ansible_unsafe", Value: RawScalar text }] } => text.Text,
            _ => UnknownValue,
        }));
        return [.. merged.SelectMany(ReadMap), .. own];
    }

    public static bool IsEncrypted(string text) => text.StartsWith("$ANSIBLE_VAULT", StringComparison.Ordinal);

    /// <summary>Returns the variables of a host or group, or an empty dictionary.</summary>
    public Dictionary<string, string?> Read(string directory, string name)
    {
        var variables = new Dictionary<string, string?>(StringComparer.Ordinal);
        if (files.Problem is { } problem) variables[ProblemKey] = problem;
        foreach (var (key, value) in files.FindVariableFiles(directory, name).SelectMany(ReadFile))
        {
            if (!AnsibleGroupScope.IsLabelVariable(key))
            {
                variables[key] = value;
            }
            else if (inventoryNames.Contains(key) || DescriptiveNames.Contains(key))
            {
                variables[key] = AwxSecretDetector.IsLikelySecret(key, value ?? "") ? UnknownValue : value;
            }
            else
            {
                variables[HiddenPrefix + key] = value;
                builder.RecordUnlabeledVariable(key);
            }
        }

        return variables;
    }

    // A parser's message could quote a secret, so only the line is reported.
    private static List<KeyValuePair<string, string?>> ReadFile(InventoryFile file)
    {
        if (file.Content is null) return Fail("cannot be read");
        try
        {
            var text = HostFileDecoder.Decode(file.Content);
            if (IsEncrypted(text)) return Fail("is encrypted with Ansible Vault");
            return InventoryDialect.ReadJsonOrYaml(text) switch
            {
                RawMap map => ReadMap(map),
                null or RawScalar { Scalar: ScalarKind.Null } or RawList { Items: [] } => [],
                _ => Fail("is not a mapping of variables"),
            };
        }
        catch (HostFileException e)
        {
            return Fail(e.Line > 0 ? $"has invalid YAML or a duplicate key on line {e.Line}" : "cannot be read as YAML");
        }

        List<KeyValuePair<string, string?>> Fail(string reason) => [new(ProblemKey, $"{HostSelector.SanitizeForMessage(file.Path)} {reason}")];
    }
}
