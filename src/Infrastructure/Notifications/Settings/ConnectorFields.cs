namespace Cavra.Actors.Notifications.Settings;

/// <summary>A field of a connector in the file of <c>--config</c>. docs/reference/options.md has the table of them.</summary>
/// <param name="Name">Its name. One that ends in <c>_env</c> exists with <c>_file</c> too.</param>
/// <param name="Types">The types that take it; all when empty.</param>
/// <param name="Meaning">What it means, with its bounds and default.</param>
public sealed record ConnectorField(string Name, string Types, string Meaning);

/// <summary>Every field that a connector may have.</summary>
public static class ConnectorFields
{
    /// <summary>All, in the order of the docs.</summary>
    public static readonly ImmutableArray<ConnectorField> All =
    [
        new("type", "", "What it talks to."),
        new("enabled", "", "`false` turns it off. Default: `true`."),
        new("events", "", "The events that it sends. Default: all, of an assurance provider none."),
        new("assurance", "", "Whether it is a provider of release assurance. Default: `false`."),
        new("replies", "jira, servicenow, pagerduty", "Whether it writes under the record of the run's ticket. Default: `false`."),
        new("changes", "jira, servicenow", "Whether policy reads the ticket's change record there. Default: `false`."),
        new("window", "jira, servicenow", "The two fields with the begin and end of a change's window. ServiceNow's are known."),
        new("approved", "jira, servicenow", "States in which a change is approved. Default: `approved`."),
        new("details", "slack", "Whether messages have commands, hosts and output. Default: `false`."),
        new("url", "all but email", "The http or https address, without a user or password."),
        new("url_env", "all but email", "The same, where the address itself is secret."),
        new("method", "all but email", "`POST`, `PUT` or `PATCH`. Default: `POST`."),
        new("headers", "all but email", "Further headers by name; none that the connector sets itself."),
        new("authorization_env", "all but email", "The whole header `Authorization`."),
        new("token_env", "all but email", "A token; the type says where it stands."),
        new("api_key_env", "all but email", "A key in a header of its own."),
        new("api_key_header", "all but email", "That header's name. Default: the type's."),
        new("secret_env", "webhook", "The key that signs deliveries."),
        new("token_url", "", "Address that gives tokens to an application (OAuth 2, client credentials). Needs `client_id` and `client_secret_env`."),
        new("client_id", "", "The application's id."),
        new("client_id_env", "", "The same, where the id is secret."),
        new("client_secret_env", "", "The application's secret."),
        new("scope", "", "What the token is good for. Needed unless the type is email or sentinel."),
        new("project", "jira", "The project of new issues. Default: `CAVRA`."),
        new("issue_type", "jira", "Their type. Default: `Task`."),
        new("host", "email", "The mail server."),
        new("port", "email", "Its port. Default: 587 with TLS, else 25."),
        new("tls", "email", "Whether the connection is encrypted. Default: `true`."),
        new("username_env", "email", "The account at the mail server."),
        new("password_env", "email", "Its password."),
        new("from", "email, pagerduty", "The sender's address; for replies to PagerDuty a user's."),
        new("to", "email", "One recipient, or a list of up to 50."),
        new("helo", "email", "The name by which the connector greets the mail server. Default: the domain of `from`."),
    ];

    private const string FromVariable = "_env";
    private const string FromFile = "_file";

    /// <summary>Whether a connector may have a field of this name.</summary>
    internal static bool Has(string name) =>
        All.Any(field => Is(name, field.Name) || (field.Name.EndsWith(FromVariable, StringComparison.Ordinal) && Is(name, FileOf(field.Name))));

    /// <summary>The field that names a file in place of a variable; others have none, and keep their name.</summary>
    internal static string FileOf(string field) =>
        field.EndsWith(FromVariable, StringComparison.Ordinal) ? field[..^FromVariable.Length] + FromFile : field;

    private static bool Is(string name, string field) => name.Equals(field, StringComparison.OrdinalIgnoreCase);
}
