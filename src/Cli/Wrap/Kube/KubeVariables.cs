using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Wrap.Kube;

/// <summary>The caller's variables do not reach a worker, so a call is refused if one of them would send the real program elsewhere.</summary>
internal static partial class KubeVariables
{
    private const int MaxPreferencesBytes = 1 << 20;

    private static readonly string[] HelmConnection = ["HELM_KUBEASUSER", "HELM_KUBEASGROUPS", "HELM_KUBETOKEN", "HELM_KUBETLS_SERVER_NAME"];

    /// <exception cref="CliFailureException">A variable selects another login, cluster, namespace or store of releases.</exception>
    internal static void Check(CliContext console, string program)
    {
        if (program != "helm")
        {
            CheckPreferences(console);
            return;
        }

        if (Array.Find(HelmConnection, name => console.GetVariable(name) is not null) is { } variable)
            throw new CliFailureException($"{variable} cannot select a cluster or login here, so nothing was sent. Unset it.");
        if (console.GetVariable("HELM_DRIVER") is not (null or "secret" or "secrets"))
            throw new CliFailureException("Cavra finds only releases that are stored in Secrets, so nothing was sent. HELM_DRIVER selects another store.");
    }

    private static void CheckPreferences(CliContext console)
    {
        if (console.GetVariable("KUBERC") is not { } path || path == "off" || console.GetVariable("KUBECTL_KUBERC") == "false")
            return;
        var file = new FileInfo(Path.Combine(console.CurrentDirectory, path));
        if (file.Exists && (file.Length > MaxPreferencesBytes || DestinationOptionRegex().IsMatch(File.ReadAllText(file.FullName))))
        {
            throw new CliFailureException(
                "the file in KUBERC selects a namespace, cluster or login, so nothing was sent. Set KUBERC=off, and put the option in the command.");
        }
    }

    [GeneratedRegex("""name["']?: *["']?(?:namespace|context|cluster|server|kubeconfig|user|token|as)\b""", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex DestinationOptionRegex();
}
