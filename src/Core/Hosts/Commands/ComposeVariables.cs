using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Finds the variables that a script passes to Compose, such as the tag in <c>TAG=1.5 docker compose up -d</c>.</summary>
internal static class ComposeVariables
{
    /// <summary>Returns whether the variable selects an image, as <c>GIT_SHA</c> does.</summary>
    public static bool NamesVersion(string name) => name.Split('_')[^1] is "SHA" or "COMMIT" or "REF" or "DIGEST" or "TAG" or "IMAGE";

    /// <summary>Returns them as <c>NAME=VALUE</c>, or null if one is unknown or could make Docker run something else.</summary>
    public static List<string>? Find(StrictShellParseResult script, ShellWordExpander expander)
    {
        var variables = new List<string>();
        foreach (var name in script.Exported.Order(StringComparer.Ordinal))
        {
            var values = expander.GetAssignedValues(name).Distinct().ToList();
            if (values is not [{ Dynamic: false } value] || name.StartsWith("COMPOSE_", StringComparison.Ordinal))
                return null;
            if (!NamesVersion(name) && !ReadOnlyVariableRules.IsAssignmentAllowed(name, isExported: true, values, DeclaredCredentials.None))
                return null;
            variables.Add($"{name}={value.Text}");
        }

        return variables;
    }
}
