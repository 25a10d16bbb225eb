namespace Cavra.Actors.Importers;

/// <summary>Thrown when a file cannot be converted to a runbook at all.</summary>
/// <param name="code">A stable error code for use in scripts.</param>
/// <param name="line">The line of the error, or 0 if unknown.</param>
internal sealed class ImportException(string code, int line, string message) : Exception(message)
{
    /// <summary>The file is not a Rundeck job, an Ansible playbook, a list of ad hoc commands or an AWX export.</summary>
    internal const string UnknownFormat = "import_format_unknown";

    /// <summary>The YAML, JSON or XML cannot be parsed.</summary>
    internal const string Malformed = "import_malformed";

    /// <summary>The file or the resulting runbook exceeds a limit.</summary>
    internal const string TooLarge = "import_too_large";

    /// <summary>The export contains nothing that can be converted to a runbook.</summary>
    internal const string Empty = "import_empty";

    internal string Code { get; } = code;

    internal int Line { get; } = line;
}
