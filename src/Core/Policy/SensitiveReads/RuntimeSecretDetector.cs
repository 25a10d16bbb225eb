namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Finds reads that print secrets without naming a file: environments, packets, and cluster objects that embed credentials.</summary>
internal static class RuntimeSecretDetector
{
    private const string ProcessEnvironments = "the environment of processes";
    private const string ServiceEnvironment = "the environment of a service";
    private const string ImageEnvironment = "the environment of an image";

    private static readonly string[] OAuthTypes = ["oauthclient", "oauthaccesstoken", "oauthauthorizetoken", "useroauthaccesstoken"];

    /// <summary>Describes what the program reads. Returns null if it prints none of these.</summary>
    /// <param name="words">The arguments, which are enumerated only for the programs in question.</param>
    public static string? FindRead(string program, IEnumerable<string> words) => program switch
    {
        "ps" when PsOptionReader.ShowsEnvironments([.. words]) => ProcessEnvironments,
        "docker" or "podman" => FindContainerRead([.. words]),
        "crictl" when words.Contains("inspecti") => ImageEnvironment,
        "journalctl" when words.Any(word => word.Contains("COREDUMP_ENVIRON", StringComparison.Ordinal)) => ProcessEnvironments,
        "systemctl" when ShowsUnitEnvironment([.. words]) => $"{ServiceEnvironment} (select other properties with -p)",
        "systemd-analyze" when words.Contains("dump") => ServiceEnvironment,
        "tcpdump" when PacketCaptureReader.ShowsContent([.. words]) => "the content of packets (-q prints only their headers)",
        "hubble" when PrintsWholeFlows([.. words]) => "the headers of HTTP requests",
        "kubectl" or "oc" when words.SkipWhile(word => word is not ("get" or "describe")).Any(NamesOAuthType) => "OAuth secrets",
        _ => null,
    };

    private static string? FindContainerRead(string[] words) => ContainerSecretDetector.SkipGlobalOptions(words) switch
    {
        // The words after the container are passed to ps.
        ["top", _, .. var rest] when PsOptionReader.ShowsEnvironments(rest) => ProcessEnvironments,
        ["container", "top", _, .. var rest] when PsOptionReader.ShowsEnvironments(rest) => ProcessEnvironments,
        ["history", ..] or ["image", "history", ..] when ShowsBuildCommands(words) => ImageEnvironment,
        _ => null,
    };

    /// <summary>The commands that built an image include its variables and build arguments.</summary>
    private static bool ShowsBuildCommands(string[] words)
    {
        var formats = ListOptionValues(words, 'f', "--format");
        return formats.Count == 0 ? !words.Any(word => word is "-q" or "--quiet") : formats.Exists(ContainerSecretDetector.SelectsEnvironment);
    }

    private static bool ShowsUnitEnvironment(string[] words)
    {
        if (!words.Contains("show"))
            return false;
        var properties = ListOptionValues(words, 'p', "--property").Concat(ListOptionValues(words, 'P', "--property")).ToList();
        return properties.Count == 0 || properties.Exists(list => list.Split(',').Contains("Environment"));
    }

    private static bool PrintsWholeFlows(string[] words) =>
        ListOptionValues(words, 'o', "--output").Exists(format => format is not ("table" or "compact" or "dict"));

    private static bool NamesOAuthType(string word) =>
        word.Split('/')[0].Split(',').Any(type => OAuthTypes.Contains(type.Split('.')[0].ToLowerInvariant().TrimEnd('s')));

    private static List<string> ListOptionValues(string[] words, char letter, string name)
    {
        List<string> values = [];
        foreach (var (index, word) in words.Index())
        {
            var nameLength = word.Split('=')[0] == name ? name.Length : 0;
            if (word is ['-', not '-', ..])
                nameLength = word.IndexOf(letter, StringComparison.Ordinal) + 1;
            if (nameLength > 0)
                values.Add(nameLength < word.Length ? word[nameLength..].TrimStart('=') : words.ElementAtOrDefault(index + 1) ?? "");
        }

        return values;
    }
}
