namespace Cavra.Actors.Clouds;

/// <summary>Turns the settings of an AWS profile into the variables that have the same effect.</summary>
internal static class AwsProfile
{
    private const string Region = "AWS_REGION";

    // Version 1 of the AWS CLI reads only this name, and most SDKs only the other.
    private const string DefaultRegion = "AWS_DEFAULT_REGION";

    public static List<CloudKeyEntry> ToVariables(List<CloudKeyEntry> entries, bool hasSection)
    {
        var comparison = hasSection ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var isProfile = entries.Exists(entry => entry.Name.StartsWith("aws_", comparison) || (hasSection && NamesOtherLogin(entry)));
        var variables = isProfile ? entries.ConvertAll(ToVariable) : entries;

        // The worker has no profiles, and AWS refuses the name of a missing one.
        if (!variables.Exists(entry => entry.Name is "AWS_CONFIG_FILE" or "AWS_SHARED_CREDENTIALS_FILE"))
            variables.RemoveAll(entry => entry.Name is "AWS_PROFILE" or "AWS_DEFAULT_PROFILE");
        if (variables.FindLast(entry => entry.Name == Region) is { } region && !variables.Exists(entry => entry.Name == DefaultRegion))
            variables.Add(region with { Name = DefaultRegion });
        return variables;
    }

    private static bool NamesOtherLogin(CloudKeyEntry entry) =>
        entry.Name is "role_arn" or "source_profile" or "credential_source" or "credential_process" or "web_identity_token_file"
        || entry.Name.StartsWith("sso_", StringComparison.Ordinal);

    private static CloudKeyEntry ToVariable(CloudKeyEntry entry)
    {
        if (NamesOtherLogin(entry))
            throw CloudKeyFile.CreateError(entry.Line, $"sets {entry.Name}, but a key file must contain the key itself. For a role, use the cloud's roles");
        if (entry.Name.StartsWith("aws_", StringComparison.OrdinalIgnoreCase))
            return entry with { Name = entry.Name.ToUpperInvariant() };
        if (entry.Name.Any(char.IsAsciiLetterUpper))
            return entry;
        return entry with { Name = entry.Name == "output" ? "AWS_DEFAULT_OUTPUT" : "AWS_" + entry.Name.ToUpperInvariant(), IsProfileSetting = true };
    }
}
