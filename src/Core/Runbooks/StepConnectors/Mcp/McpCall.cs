namespace Cavra.Actors.Runbooks.StepConnectors.Mcp;

/// <summary>
/// The parsed command of a <c>connector: mcp</c> step: <c>ADDRESS TOOL --definition DIGEST [--json TEXT] [--token VARIABLE] [--ca
/// FILE]</c>.
/// </summary>
/// <param name="Address">The URL of the MCP server.</param>
/// <param name="Definition">The digest of the approved tool definition (see <see cref="ToolDefinition"/>).</param>
/// <param name="Json">The tool's arguments, as a JSON object.</param>
/// <param name="Token">The name of the environment variable that holds a bearer token, or null.</param>
public sealed record McpCall(Uri Address, string Tool, string Definition, string Json, string? Token)
{
    private const string Form =
        "The command must be a server URL, a tool name and the tool's definition digest, such as [https://tools.example/mcp, close_alert, "
            + "--definition, sha256:...].";
    private static readonly ImmutableArray<string> Options = ["--definition", "--json", "--token", ServiceConnector.AuthorityOption];

    /// <summary>The file of CA certificates used to verify the server, or null to use the system trust store.</summary>
    public string? Authority { get; init; }

    /// <summary>Parses an MCP step's command. If it is invalid, returns null and sets the error message.</summary>
    public static McpCall? Read(IReadOnlyList<string> words, out string? problem)
    {
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        problem =
            words.Count < 2 ? Form
            : !Uri.TryCreate(words[0], UriKind.Absolute, out var at) || at.Scheme is not ("http" or "https")
                ? $"{words[0]} is not an http or https URL."
            : at.UserInfo.Length > 0 ? "The URL must not contain a password. Add a credential to the step and use --token."
            : words[1].Length is 0 or > 128 || words[1].Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('_' or '-' or '.' or '/'))
                ? $"{words[1]} is not a valid tool name."
            : AddressText.PathProblem(words[0]);
        for (var i = 2; i < words.Count && problem is null; i += 2)
        {
            if (!Options.Contains(words[i])) problem = $"{words[i]} is not a supported option. Supported options: {string.Join(", ", Options)}.";
            else if (i + 1 == words.Count) problem = $"{words[i]} needs a value.";
            else if (!options.TryAdd(words[i], words[i + 1])) problem = $"{words[i]} is specified twice.";
        }

        var definition = options.GetValueOrDefault("--definition", "");
        if (problem is null && !ToolDefinition.IsDigest(definition))
            problem =
                "--definition must be the digest of the approved tool definition: sha256: followed by 64 hex digits. To get it, run `cavra runbook "
                    + "tools ADDRESS`.";
        var json = options.GetValueOrDefault("--json", "{}");
        if (problem is null && !IsObject(json))
            problem = "The value of --json is not a JSON object.";
        return problem is not null ? null : new McpCall(new Uri(words[0]), words[1], definition, json, options.GetValueOrDefault("--token"))
        {
            Authority = options.GetValueOrDefault(ServiceConnector.AuthorityOption),
        };
    }

    private static bool IsObject(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.ValueKind == JsonValueKind.Object;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
