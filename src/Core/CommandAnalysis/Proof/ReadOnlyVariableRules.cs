using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Defines the variables that a read-only step may set. Any other variable could change what the shell or a program does.</summary>
internal static class ReadOnlyVariableRules
{
    /// <summary>Variables that only select an output format, a server or a login.</summary>
    public static readonly FrozenSet<string> Settings = CreateSet(
        "TZ COLUMNS LINES NO_COLOR SYSTEMD_COLORS TIME_STYLE BLOCK_SIZE PGHOST PGPORT PGUSER PGDATABASE PGPASSWORD PGAPPNAME PGCONNECT_TIMEOUT "
        + "PGSSLMODE MYSQL_HOST MYSQL_TCP_PORT MYSQL_PWD REDISCLI_AUTH");

    /// <summary>
    /// Variable names made only of these words, such as <c>LOG_FILE</c>, have no special meaning to a shell or to any program that has a
    /// read-only rule.
    /// </summary>
    public static readonly FrozenSet<string> NeutralWords = CreateSet(
        "ACCOUNT ADDR ADDRESS AGE ALERT API APP BACKUP BASE BRANCH BUCKET BYTES CERT CLAIM CLUSTER CODE COUNT CPU CURRENT DATA DATABASE DATE DAYS DB "
        + "DEPLOY DEPLOYMENT DEVICE DIR DISK DOMAIN END ENDPOINT ERROR ERRORS EXPECTED FILE FILENAME FILES FOLDER FOUND FREE GROUP HOST HOSTS HOURS "
        + "ID IMAGE INDEX INSTANCE INTERFACE IP ITEM JOB KEY KIND LABEL LAST LATEST LEADER LIMIT LINE LIST LOG LOGDIR LOGFILE LOGS MASTER MAX MEMORY "
        + "MESSAGE MIN MINUTES MOUNT MY NAME NAMES NAMESPACE NEW NODE NODENAME NODES NOW NS NUM NUMBER OLD OPERATOR OUT OUTPUT PATTERN PERCENT PID "
        + "POD PODNAME PODS PORT PRIMARY PROJECT PV PVC QUERY QUEUE RC REGION RELEASE REPLICA REPLICAS RESOURCE RESULT SELECTOR SERVER SERVICE SINCE "
        + "SIZE SOURCE START STATE STATUS TABLE TAG TARGET THRESHOLD TODAY TOTAL TYPE UNIT URL USAGE USED VALUE VERSION VM VOLUME WORKER ZONE");

    private static readonly FrozenSet<string> SecretSuffixes = CreateSet("TOKEN PASSWORD PASSWD PASS SECRET KEY AUTH CREDENTIAL USERNAME");

    // Words that are neutral only after another word: LOG_PATH, but not PATH.
    private static readonly FrozenSet<string> NeutralSuffixes = CreateSet("PATH USER TIME SECONDS LINES");

    private static readonly FrozenSet<string> Locales = CreateSet("LANG LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES LC_NUMERIC LC_TIME");

    public static bool IsValidVariableName(string text) =>
        text.Length > 0 && !char.IsAsciiDigit(text[0]) && text.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    /// <summary>Returns whether a script may assign these values to the variable.</summary>
    public static bool IsAssignmentAllowed(string name, bool isExported, IEnumerable<ShellWord> values, DeclaredCredentials credentials) =>
        name switch
        {
            "KUBECONFIG" => values.All(credentials.IsDeclaredFile),
            "GIT_PAGER" or "SYSTEMD_PAGER" => values.All(v => v is { Dynamic: false, Text: "" or "cat" }),
            // Restrict locales, because in some multibyte encodings a backslash or a quote can be the second byte of a character.
            _ when Locales.Contains(name) => values.All(v => !v.Dynamic && IsPlainLocale(v.Text)),
            _ => HasNoSpecialMeaning(name) || (!isExported && IsScriptLocalName(name)),
        };

    /// <summary>Whether a step may receive a credential in this variable.</summary>
    public static bool CanHoldCredential(string name) => name is "KUBECONFIG" or "PGPASSFILE" || HasNoSpecialMeaning(name);

    private static bool HasNoSpecialMeaning(string name)
    {
        var words = name.ToUpperInvariant().Split('_');
        return Settings.Contains(name) || SecretSuffixes.Contains(words[^1]) || words[^1] == "NAMESPACE"
            || (NeutralWords.Contains(words[0]) && words.Skip(1).All(w => NeutralWords.Contains(w) || NeutralSuffixes.Contains(w)));
    }

    /// <summary>
    /// Returns whether the name has lowercase letters, which POSIX reserves for applications. Proxy variables are excluded because they may
    /// already be exported.
    /// </summary>
    private static bool IsScriptLocalName(string name) =>
        (name == "_" || name.Any(char.IsAsciiLetterLower)) && name is not ("histchars" or "auto_resume")
        && !name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);

    private static bool IsPlainLocale(string locale) => locale is "" or "C" or "POSIX"
        || (locale.Split('.') is [var language, "UTF-8" or "utf8" or "utf-8"] && IsValidVariableName(language));

    private static FrozenSet<string> CreateSet(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);
}
