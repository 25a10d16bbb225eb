using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Defines the variables that a read-only step may set. Any other variable could change what the shell or a program does.</summary>
internal static class ReadOnlyVariableRules
{
    /// <summary>Variables that only select an output format, a server or a login.</summary>
    public static readonly FrozenSet<string> Settings = CreateSet(
        "TZ COLUMNS LINES NO_COLOR SYSTEMD_COLORS TIME_STYLE BLOCK_SIZE PGHOST PGPORT PGUSER PGDATABASE PGPASSWORD PGAPPNAME PGCONNECT_TIMEOUT "
        + "PGSSLMODE MYSQL_HOST MYSQL_TCP_PORT MYSQL_PWD REDISCLI_AUTH OLDPWD");

    /// <summary>
    /// Variable names made only of these words, such as <c>LOG_FILE</c>, have no special meaning to a shell or to any program that has a
    /// read-only rule.
    /// </summary>
    public static readonly FrozenSet<string> NeutralWords = CreateSet(
        "ACCOUNT ADDR ADDRESS AGE ALERT ALERTMANAGER API APP APPLICATION BACKEND BACKUP BASE BRANCH BROKER BUCKET BYTES CERT CHART CLAIM CLUSTER "
        + "CODE COMPONENT CONFIGMAP CONSUMER CONTAINER COUNT CPU CRONJOB CURRENT DAEMONSET DATA DATABASE DATE DAYS DB DEPLOY DEPLOYMENT DEST "
        + "DESTINATION DEVICE DIR DISK DOMAIN END ENDPOINT ENVIRONMENT ERROR ERRORS EXPECTED FILE FILENAME FILES FOLDER FOUND FQDN FREE FRONTEND "
        + "GATEWAY GROUP HOST HOSTS HOURS HPA ID IMAGE INDEX INGRESS INSTANCE INTERFACE INTERVAL IP ITEM JOB KEY KIND LABEL LAST LATEST LB LEADER "
        + "LIMIT LINE LIST LOG LOGDIR LOGFILE LOGS MASTER MAX MEMORY MESSAGE MIN MINUTES MODULE MOUNT MOUNTPOINT MY NAME NAMES NAMESPACE NEW NODE "
        + "NODENAME NODES NOW NS NUM NUMBER OLD OPERATOR OUT OUTPUT PARTITION PATTERN PERCENT PID PIDS POD PODNAME PODS POINT POOL PORT PREFIX "
        + "PRIMARY PROCESS PROJECT PROMETHEUS PV PVC QUERY QUEUE RC REGION RELEASE REPLICA REPLICAS REPLICASET REPO RESOURCE RESULT REVISION ROLE "
        + "ROUTE SCHEMA SELECTOR SERVER SERVICE SHARD SINCE SITE SIZE SNAPSHOT SOURCE SRC STAGE START STATE STATEFULSET STATUS STORAGE SVC TABLE "
        + "TAG TARGET TENANT THRESHOLD TIMESTAMP TODAY TOPIC TOTAL TYPE UNIT URL USAGE USED VALUE VERSION VM VOLUME WORKER WORKLOAD ZONE");

    private static readonly FrozenSet<string> SecretSuffixes = CreateSet("TOKEN PASSWORD PASSWD PASS SECRET KEY AUTH CREDENTIAL USERNAME");

    // Words that are neutral only after another word: LOG_PATH, but not PATH.
    private static readonly FrozenSet<string> NeutralSuffixes = CreateSet("PATH USER TIME SECONDS LINES");

    // Last words that make a variable a label or a server's address, as in ES_HOST, unless it belongs to one of the program families.
    private static readonly FrozenSet<string> ValueSuffixes = CreateSet(
        "ACCOUNT ADDR ADDRESS ARN BRANCH BUCKET CLUSTER COUNT DATABASE DATE DOMAIN EMAIL ENDPOINT ENVIRONMENT HOST ID INDEX INSTANCE IP LINK NAME "
        + "NODE NUMBER POD PORT PROJECT QUEUE REGION SERVICE SIZE TABLE TAG TOPIC URL USER VERSION ZONE");

    // Variables that a shell reads, or sets or evaluates itself. Bash runs substitutions in a value that is assigned to RANDOM.
    private static readonly FrozenSet<string> ShellNames = CreateSet(
        "CDPATH CHILD_MAX COMPREPLY COPROC DIRSTACK EMACS ENV EPOCHREALTIME EPOCHSECONDS EUID EXECIGNORE FCEDIT FIGNORE FPATH FUNCNAME FUNCNEST "
        + "GLOBIGNORE GLOBSORT GROUPS HOME HOSTFILE IFS IGNOREEOF INPUTRC JOBMAX KSH_VERSION LANGUAGE LINENO MAIL MAILCHECK MAILPATH MAPFILE NLSPATH "
        + "OPTARG OPTERR OPTIND PATH PIPESTATUS POSIXLY_CORRECT POSIX_PEDANTIC PPID PROMPT_COMMAND PS0 PS1 PS2 PS3 PS4 PWD RANDOM REPLY SECONDS SHELL "
        + "SHELLOPTS SHLVL SRANDOM TEXTDOMAIN TEXTDOMAINDIR TIMEFORMAT TMOUT TMPDIR UID histchars auto_resume");

    // The starts of the names that programs and libraries read. A login may have exported them, so even a plain assignment can reach a program.
    private static readonly string[] ProgramPrefixes = (
        "APACHE APT_ ARGOCD_ AWK AWS_ AZURE_ BC_ BOTO_ BUNDLE_ BZIP CALICO CEPH_ CHEF_ CILIUM_ CLASSPATH CLOUDSDK_ COMPOSE_ CONSUL_ CONTAINER_ "
        + "CONTAINERD_ CONTAINERS_ CRI_ CURL_ DBUS_ DNF DOCKER_ DPKG_ ERL_ ETCDCTL_ FLUX_ GAWK GCE_ GCONV_ GEM_ GIT_ GLIBC_ GNUPG GNUTLS_ GODEBUG "
        + "GOOGLE_ GREP_ GSS GZIP HELM_ HOSTALIASES HTTPD IPMI ISTIO JAVA JDK_ JMX_ JVM_ KAFKA_ KNIFE_ KRB5 KUBE LD_ LDAP LESS LIBMYSQL LIBVIRT_ "
        + "LOCPATH LVM_ MAGIC MALLOC_ MANOPT MANPATH MARIADB_ MORE MYSQL_ NERDCTL_ NGINX NODE_ NOMAD_ NSS_ OPENSSL_ OS_ PATRONI PERL PG PIP_ PODMAN_ "
        + "PSQL PYTHON QLOGDIR RABBITMQ_ RBD_ RIPGREP_ RPM RSH RSYNC_ RUBY S_ SASL_ SNAP_ SQLITE SSH_ SSL_ SSLKEY SUDO_ SYSTEMCTL_ SYSTEMD_ TAPE TAR_ "
        + "TERM UNZIP VAULT_ VELERO_ VIRSH_ VISUAL WGET XDG_ XML_ XTABLES_ XZ_ ZFS_ ZIPINFO ZPOOL_ ZSTD _").Split(' ');

    private static readonly string[] ProgramSuffixes = ["PAGER", "EDITOR", "ASKPASS", "_PROXY", "_HOME", "_ARGS", "_OPTS", "_OPTIONS", "_CONFIG"];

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
            _ => HasNoSpecialMeaning(name) || (!IsShellName(name) && (isExported ? IsValueName(name) : IsScriptLocalName(name))),
        };

    /// <summary>Returns whether these values of the variable leave the way in which the shell runs a script unchanged.</summary>
    public static bool IsIgnoredByShell(string name, IEnumerable<ShellWord> values) =>
        Locales.Contains(name) ? values.All(v => !v.Dynamic && IsPlainLocale(v.Text)) : !IsShellName(name);

    /// <summary>Whether a step may receive a credential in this variable.</summary>
    public static bool CanHoldCredential(string name) => name is "KUBECONFIG" or "PGPASSFILE" || HasNoSpecialMeaning(name);

    private static bool HasNoSpecialMeaning(string name)
    {
        // This variable makes podman connect through SSH.
        if (name == "CONTAINER_HOST")
            return false;
        var words = name.ToUpperInvariant().Split('_');
        return Settings.Contains(name) || SecretSuffixes.Contains(words[^1]) || words[^1] == "NAMESPACE"
            || (NeutralWords.Contains(words[0]) && words.Skip(1).All(w => NeutralWords.Contains(w) || NeutralSuffixes.Contains(w)));
    }

    private static bool IsShellName(string name) => ShellNames.Contains(name)
        || ((string[])["BASH", "COMP_", "HIST", "LC_", "READLINE_"]).Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static bool IsValueName(string name) => name.ToUpperInvariant().Split('_') is [_, .., var last] && ValueSuffixes.Contains(last)
        && (last is "NAME" or "ID" or "REGION" or "ZONE" || !IsProgramName(name));

    /// <summary>
    /// Returns whether an unexported variable stays inside the script. POSIX reserves names with lowercase letters for applications, but
    /// proxy variables may already be exported.
    /// </summary>
    private static bool IsScriptLocalName(string name) => name == "_" || name.Any(char.IsAsciiLetterLower)
        ? !name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)
        : IsValueName(name) || !IsProgramName(name);

    public static bool IsProgramName(string name) => Array.Exists(ProgramPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        || Array.Exists(ProgramSuffixes, suffix => name.EndsWith(suffix, StringComparison.Ordinal));

    private static bool IsPlainLocale(string locale) => locale is "" or "C" or "POSIX"
        || (locale.Split('.') is [var language, "UTF-8" or "utf8" or "utf-8"] && IsValidVariableName(language));

    private static FrozenSet<string> CreateSet(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);
}
