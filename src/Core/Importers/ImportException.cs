namespace Cavra.Actors.Importers;

/// <summary>Ends an import: the file cannot become a runbook at all.</summary>
/// <param name="code">Stable code, for scripts.</param>
/// <param name="line">Where it is wrong, or 0.</param>
internal sealed class ImportException(string code, int line, string message) : Exception(message)
{
    /// <summary>The file is neither a Rundeck job nor a playbook nor a list of ad-hoc commands nor an export of AWX.</summary>
    internal const string UnknownFormat = "import_format_unknown";

    /// <summary>The YAML, JSON or XML is broken.</summary>
    internal const string Malformed = "import_malformed";

    /// <summary>The file, or the runbook made of it, is over a limit.</summary>
    internal const string TooLarge = "import_too_large";

    /// <summary>The export has nothing that could become a runbook.</summary>
    internal const string Empty = "import_empty";

    internal string Code { get; } = code;

    internal int Line { get; } = line;
}
