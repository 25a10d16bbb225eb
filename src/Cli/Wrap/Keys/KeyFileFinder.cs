namespace Cavra.Actors.Cli.Wrap.Keys;

/// <summary>Finds the files in which the real programs keep their logins. It opens them, but reads nothing.</summary>
internal static class KeyFileFinder
{
    private static readonly string[] InHome =
    [
        ".aws/credentials", ".aws/sso/cache/*.json", ".aws/cli/cache/*.json", ".config/gcloud/credentials.db",
        ".config/gcloud/application_default_credentials.json", ".azure/msal_token_cache.*", ".config/hcloud/cli.toml", ".config/doctl/config.yaml",
        ".config/rclone/rclone.conf", ".mc/config.json", ".s3cfg", ".boto", ".pgpass", ".pg_service.conf", ".my.cnf", ".mylogin.cnf", ".kube/config",
        ".ssh/id_*",
    ];

    private static readonly string[] PathVariables =
    [
        "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "GOOGLE_APPLICATION_CREDENTIALS", "CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE",
        "HCLOUD_CONFIG", "RCLONE_CONFIG", "PGPASSFILE", "PGSERVICEFILE", "KUBECONFIG",
    ];

    /// <summary>Lists the readable ones. A path in the home directory starts with a tilde.</summary>
    internal static List<string> List(CliContext context)
    {
        var home = context.GetVariable("HOME")?.TrimEnd('/');
        var usual = home is null ? [] : InHome.SelectMany(pattern => Expand(Path.Join(home, pattern)));
        var named = PathVariables
            .SelectMany(name => context.GetVariable(name)?.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries) ?? []);
        return [.. usual.Concat(named).Where(IsReadable).Select(Shorten).Distinct(StringComparer.Ordinal)];

        string Shorten(string path) => home is not null && path.StartsWith(home + "/", StringComparison.Ordinal) ? "~" + path[home.Length..] : path;
    }

    private static IEnumerable<string> Expand(string pattern)
    {
        try
        {
            return Directory.GetFiles(Path.GetDirectoryName(pattern)!, Path.GetFileName(pattern))
                .Where(path => !path.EndsWith(".pub", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static bool IsReadable(string path)
    {
        try
        {
            // A named pipe has no length, and would block.
            if (new FileInfo(path).Length == 0)
                return false;
            File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite).Dispose();
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
