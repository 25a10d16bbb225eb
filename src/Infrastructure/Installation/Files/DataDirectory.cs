namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Where one installation keeps its files. Every process of it (supervisor, API host, workers, command line) takes the places from
/// here, so that they agree.
/// </summary>
/// <param name="Root">Absolute path of the data directory (setting <c>CAVRA_DATA</c>, default <c>.cavra</c> in the current folder).</param>
public sealed record DataDirectory(string Root)
{
    /// <summary>The folder's name when none is configured.</summary>
    public const string DefaultName = ".cavra";

    /// <summary>The host's name when none is configured.</summary>
    public const string DefaultHost = "api";

    /// <summary>What a client on this machine needs; written by the API host once it listens, mode 0600 (details: dev.json).</summary>
    public string DevFile => At("dev.json");

    /// <summary>
    /// The same of one among several hosts that share the directory: <c>dev-NAME.json</c>, and <c>dev.json</c> of the one named <c>api</c>.
    /// </summary>
    public string DevFileOf(string host) => host == DefaultHost ? DevFile : At($"dev-{host}.json");

    /// <summary>The files of all API hosts that share the directory, <c>dev.json</c> first; any of them may be away.</summary>
    public IReadOnlyList<string> DevFiles =>
        Directory.Exists(Root) ? [DevFile, .. Directory.GetFiles(Root, "dev-api-*.json").Order(StringComparer.Ordinal)] : [];

    /// <summary>Process ids; written by the supervisor.</summary>
    public string PidsFile => At("pids.json");

    /// <summary>Held open by the supervisor as long as it runs.</summary>
    public string LockFile => At("up.lock");

    /// <summary>Which text of each sample runbook was loaded last; written by the API host.</summary>
    public string Samples => At("samples");

    /// <summary>Folder of the JSON logs: <c>api.log</c>, <c>worker-N.log</c>.</summary>
    public string Logs => At("logs");

    /// <summary>Folder of the private keys, mode 0700.</summary>
    public string Keys => At("keys");

    /// <summary>The development issuer's private key (EC P-256, PKCS#8 PEM).</summary>
    public string IssuerKey => Path.Combine(Keys, "issuer.key");

    /// <summary>The development issuer's public keys as a JWKS document.</summary>
    public string Jwks => Path.Combine(Keys, "jwks.json");

    /// <summary>The worker CA's private key, where an earlier release kept it.</summary>
    public string WorkerAuthorityKey => Path.Combine(Keys, "worker-ca.key");

    /// <summary>The worker CAs' certificates, by which workers trust the agent port; the first one signs the port's.</summary>
    public string WorkerAuthorityCertificate => Path.Combine(Keys, "worker-ca.crt");

    /// <summary>The worker CA as it is sealed in the database, for <c>cavra worker enroll</c>.</summary>
    public string SealedWorkerAuthority => Path.Combine(Keys, "worker-ca.sealed");

    /// <summary>The key that signs evidence, where an earlier release kept it.</summary>
    public string EvidenceKey => Path.Combine(Keys, "evidence.key");

    /// <summary>The public keys by which the installation's evidence is checked.</summary>
    public string EvidencePublicKeys => Path.Combine(Keys, "evidence.pub");

    /// <summary>The key of all secrets in the database, mode 0600, unless <c>CAVRA_SECRETS__KEY_FILE</c> names another place.</summary>
    public string InstallationKey => Path.Combine(Keys, "installation.key");

    /// <summary>The key of the credentials that earlier releases sealed here.</summary>
    public string CredentialKey => Path.Combine(Keys, "credentials.key");

    /// <summary>Folder of the credentials that earlier releases sealed here.</summary>
    public string Credentials => At("credentials");

    /// <summary>Folder of the append-only files in which signed checkpoints are anchored (docs/guides/evidence.md).</summary>
    public string Anchors => At("anchors");

    /// <summary>Folder of the private PostgreSQL's socket for runbook steps (one powerless role only).</summary>
    public string Triage => At("triage");

    /// <summary>Folder of the demo hosts (<c>cavra demo hosts</c>).</summary>
    public string Demo => At("demo");

    /// <summary>Folder of a local cluster's Redis.</summary>
    public string Redis => At("redis");

    /// <summary>Held while somebody changes the demo hosts.</summary>
    public string DemoLock => Demo + ".lock";

    /// <summary>What the installation has made in the folder. Whatever else lies there is somebody else's.</summary>
    public IReadOnlyList<string> OwnEntries
    {
        get
        {
            string[] own = [.. PrivatePaths, DemoLock, Redis, Triage, At(DatabasePlace.NoteFile)];
            return
            [
                .. Directory
                    .GetFileSystemEntries(Root)
                    .Where(entry => own.Contains(entry) || IsDevFile(entry) || own.Any(o => IsDraftOf(o, entry))),
            ];
        }
    }

    /// <summary>Files and folders of the installation's own that no runbook step may write, nor a folder that holds them.</summary>
    public IReadOnlyList<string> PrivatePaths =>
    [
        DevFile, PidsFile, LockFile, Samples, Logs, Keys, Credentials, Anchors, Demo, At("postgres"), At("workers"),
        // Each further server of a local cluster has its own file, which contains the database password. A worker may lack access to the directory.
        .. Directory.Exists(Root) ? Directory.GetFiles(Root, "dev-*.json", new EnumerationOptions { IgnoreInaccessible = true }) : [],
    ];

    /// <summary>Folder of one local worker's <c>worker.key</c>, <c>worker.crt</c> and <c>ca.crt</c>.</summary>
    public string Worker(string workerId) => Path.Combine(Root, "workers", workerId);

    /// <summary>The id of the n-th local worker (1, 2, ...), started by <c>up</c>.</summary>
    public static string LocalWorkerId(int number) => $"local-{number}";

    /// <summary>The configured directory, or the default in the current folder, as an absolute path.</summary>
    public static DataDirectory From(string? configured, string currentDirectory) =>
        new(Path.GetFullPath(string.IsNullOrWhiteSpace(configured) ? DefaultName : configured, currentDirectory));

    /// <summary>
    /// Makes the folder unless it is there. Others may pass through (PostgreSQL's user must), not look around; files here are 0600.
    /// </summary>
    public void Create()
    {
        const UnixFileMode passThrough = UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        if (!Directory.Exists(Root))
            Directory.CreateDirectory(Root, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | passThrough);
    }

    private static bool IsDevFile(string path) =>
        Path.GetFileName(path) is var name && name.StartsWith("dev-", StringComparison.Ordinal) && name.EndsWith(".json", StringComparison.Ordinal);

    // As PrivateFile names what it has not written completely.
    private static bool IsDraftOf(string own, string path) =>
        Path.GetFileName(path).StartsWith($".{Path.GetFileName(own)}.", StringComparison.Ordinal);

    private string At(string name) => Path.Combine(Root, name);
}
