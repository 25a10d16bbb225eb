using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// Translates Ansible modules that have a plain command equivalent into shell scripts. Ansible templates are left unexpanded in the
/// scripts.
/// </summary>
internal static class AnsibleModuleTranslator
{
    private static readonly string[] HomePrefixes = ["~/", "$HOME/", "${HOME}/"];

    private const string AptOrYumFormat = "if command -v apt-get >/dev/null; then {0}; else {1}; fi";

    private static readonly Dictionary<string, Func<ModuleArguments, string?>> Translators = new(StringComparer.Ordinal)
    {
        ["command"] = TranslateCommand,
        ["shell"] = TranslateShell,
        ["raw"] = TranslateShell,
        ["service"] = arguments => TranslateService(arguments, "service {0} {1}"),
        ["systemd"] = arguments => TranslateService(arguments, "systemctl {1} {0}"),
        ["systemd_service"] = arguments => TranslateService(arguments, "systemctl {1} {0}"),
        ["copy"] = TranslateCopy,
        ["file"] = TranslateFile,
        ["uri"] = TranslateUri,
        ["package"] = arguments => TranslatePackage(arguments, AptOrYumFormat),
        ["apt"] = arguments => TranslatePackage(arguments, "{0}"),
        ["yum"] = arguments => TranslatePackage(arguments, "{1}"),
        ["dnf"] = arguments => TranslatePackage(arguments, "{1}"),
        ["debug"] = arguments => arguments.ConsumeString("msg") is { } message ? $"echo {QuoteWord(message)}" : null,
        ["fail"] = arguments => $"echo {QuoteWord(arguments.ConsumeString("msg") ?? "Failed as requested from task")} >&2\nexit 1",
        ["get_url"] = TranslateGetUrl,
        ["pause"] = TranslatePause,
        ["ping"] = _ => "true",
    };

    /// <summary>Returns the module name without the <c>ansible.builtin.</c> or <c>ansible.legacy.</c> prefix.</summary>
    internal static string GetShortName(string module)
    {
        foreach (var prefix in new[] { "ansible.builtin.", "ansible.legacy." })
        {
            if (module.StartsWith(prefix, StringComparison.Ordinal)) return module[prefix.Length..];
        }

        return module;
    }

    /// <summary>
    /// Returns the shell script for a module call. Returns null and sets <paramref name="problem"/> if the module or one of its arguments
    /// is unsupported.
    /// </summary>
    internal static string? TranslateToScript(string module, RawNode value, RawNode? taskArgs, out UnknownReference? problem)
    {
        var name = GetShortName(module);
        var arguments = new ModuleArguments(value, taskArgs, name is "command" or "shell" or "raw");
        problem = null;
        if (Translators.TryGetValue(name, out var translate) && translate(arguments) is { } script && arguments.FirstUnusedName is null)
            return script;
        problem = Translators.ContainsKey(name)
            ? new($"{name}{(arguments.FirstUnusedName is { } unused ? $" with {unused}" : "")}", "replace it with an equivalent command")
            : new($"the module {name}", "replace it with an equivalent command");
        return null;
    }

    private static string QuoteWord(string text) => AnsibleCommandTokenizer.QuoteWord(text);

    // Ansible expands the home directory in every path argument, so leave that prefix unquoted.
    private static string QuotePath(string text)
    {
        var home = Array.Find(HomePrefixes, h => text.StartsWith(h, StringComparison.Ordinal));
        return home is null ? QuoteWord(text) : home.Length == text.Length ? "~/" : "~/" + QuoteWord(text[home.Length..]);
    }

    private static string? TranslateCommand(ModuleArguments arguments)
    {
        IReadOnlyList<string>? words = arguments.ConsumeList("argv") is { Count: > 0 } list
            ? list
            : AnsibleCommandTokenizer.Tokenize(arguments.ConsumeString("cmd", "_raw_params") ?? arguments.FreeForm);
        return words is { Count: > 0 } ? ApplyCommandOptions(arguments, string.Join(' ', words.Select(QuotePath))) : null;
    }

    private static string? TranslateShell(ModuleArguments arguments)
    {
        var script = arguments.ConsumeString("cmd", "_raw_params") ?? arguments.FreeForm;
        var executable = arguments.ConsumeString("executable");
        if (script.Length == 0) return null;
        var text = ApplyCommandOptions(arguments, script.Trim());
        return executable is null or "/bin/sh" ? text : $"#!{executable}\n{text}";
    }

    /// <summary>Wraps a command in the shell equivalents of the <c>chdir</c>, <c>creates</c> and <c>removes</c> arguments.</summary>
    private static string ApplyCommandOptions(ModuleArguments arguments, string command)
    {
        arguments.ConsumeString("warn");
        var (folder, creates, removes) = (arguments.ConsumeString("chdir"), arguments.ConsumeString("creates"), arguments.ConsumeString("removes"));
        if (creates is not null) command = $"test -e {QuotePath(creates)} || {WrapInBracesIfCompound(command)}";
        if (removes is not null) command = $"test ! -e {QuotePath(removes)} || {WrapInBracesIfCompound(command)}";
        return folder is null ? command : $"cd {QuotePath(folder)} || exit 1\n{command}";
    }

    private static string WrapInBracesIfCompound(string command) =>
        command.Contains('\n', StringComparison.Ordinal) || command.AsSpan().IndexOfAny("|&;") >= 0 ? $"{{\n{command}\n}}" : command;

    private static string? TranslateService(ModuleArguments arguments, string format)
    {
        var (name, state, isEnabled) = (arguments.ConsumeString("name", "service", "unit"), arguments.ConsumeString("state"),
            arguments.ConsumeBoolean("enabled"));
        var commands = new List<string>();
        if (arguments.ConsumeBoolean("daemon_reload", "daemon-reload") == true) commands.Add("systemctl daemon-reload");
        if (name is null) return commands.Count == 1 && state is null && isEnabled is null ? commands[0] : null;
        if (isEnabled is { } enabled) commands.Add($"systemctl {(enabled ? "enable" : "disable")} {QuoteWord(name)}");
        var verb = state switch { "started" => "start", "stopped" => "stop", "restarted" => "restart", "reloaded" => "reload", _ => null };
        if (state is not null && verb is null) return null;
        if (verb is not null) commands.Add(string.Format(null, format, QuoteWord(name), verb));
        return JoinCommands(commands);
    }

    private static string? TranslateCopy(ModuleArguments arguments)
    {
        var (content, path) = (arguments.ConsumeString("content"), arguments.ConsumeString("dest"));
        if (content is null || path is null || path.EndsWith('/')) return null;
        return JoinCommands([$"printf %s {QuoteWord(content)} > {QuotePath(path)}", .. BuildPermissionCommands(arguments, path)]);
    }

    private static string? TranslateFile(ModuleArguments arguments)
    {
        var (path, state, source) = (arguments.ConsumeString("path", "dest", "name"), arguments.ConsumeString("state")
            ?? "file", arguments.ConsumeString("src"));
        if (path is null || (source is not null && state != "link")) return null;
        var quotedPath = QuotePath(path);
        var command = state switch
        {
            "directory" => $"mkdir -p {quotedPath}",
            "absent" => $"rm -rf {quotedPath}",
            "touch" => $"touch {quotedPath}",
            "link" when source is not null => $"ln -sfn {QuotePath(source)} {quotedPath}",
            "file" => $"test -e {quotedPath}",
            _ => null,
        };
        return command is null ? null : JoinCommands([command, .. state is "absent" or "link" ? [] : BuildPermissionCommands(arguments, path)]);
    }

    private static IEnumerable<string> BuildPermissionCommands(ModuleArguments arguments, string path)
    {
        var mode = arguments.ConsumeString("mode");
        if (mode is not null) yield return $"chmod {QuoteWord(mode)} {QuotePath(path)}";
        var (owner, group) = (arguments.ConsumeString("owner"), arguments.ConsumeString("group"));
        if (owner is not null || group is not null)
            yield return $"chown {QuoteWord($"{owner}{(group is null ? "" : ":" + group)}")} {QuotePath(path)}";
    }

    private static string? TranslateUri(ModuleArguments arguments)
    {
        var url = arguments.ConsumeString("url");
        if (url is null) return null;
        arguments.ConsumeString("return_content");
        var bodyText = arguments.ConsumeString("body");
        var requestedMethod = arguments.ConsumeString("method") ?? "GET";
        // curl defaults to POST when there is a body, so GET needs `-X` only in that case. Ansible follows redirects for GET and HEAD,
        // hence `-L`.
        var methodOptions = requestedMethod.ToUpperInvariant() switch
        {
            "GET" => bodyText is null ? "L" : "L -X GET",
            "HEAD" => "L --head",
            _ => $" -X {QuoteWord(requestedMethod)}"
        };
        var headers = string.Concat(arguments.ConsumeMap("headers").Select(h => $" -H {QuoteWord($"{h.Name}: {h.Value}")}"));
        var body = bodyText is null ? "" : $" --data-raw {QuoteWord(bodyText)}";
        var insecureOption = arguments.ConsumeBoolean("validate_certs") == false ? " -k" : "";
        var status = string.Join('|', arguments.ConsumeList("status_code") is { Count: > 0 } codes ? codes : ["200"]);
        return status == "200" ? $"curl -fsS{methodOptions}{insecureOption}{headers}{body} {QuoteWord(url)}"
            : $"status=$(curl -sS{methodOptions} -o /dev/null -w '%{{http_code}}'{insecureOption}{headers}{body} {QuoteWord(url)})\n"
                + $"echo \"$status\"\ncase $status in {status}) ;; *) exit 1 ;; esac";
    }

    private static string? TranslatePackage(ModuleArguments arguments, string format)
    {
        var names = arguments.ConsumeList("name", "pkg", "package");
        var state = arguments.ConsumeString("state") ?? "present";
        var update = arguments.ConsumeBoolean("update_cache", "update-cache") == true ? "apt-get update && " : "";
        // Ignore the maximum age of apt's package lists: the generated command refreshes them every time.
        arguments.ConsumeString("cache_valid_time");
        const string apt = "DEBIAN_FRONTEND=noninteractive apt-get";
        var upgrade = arguments.ConsumeString("upgrade");
        if (names is ["*"] && state == "latest") (names, upgrade) = ([], "yes");
        if (names.Count == 0)
            return upgrade switch
            {
                "yes" or "safe" or "True" or "true" => string.Format(null, format, $"{update}{apt} upgrade -y", "yum update -y"),
                "dist" or "full" => string.Format(null, format, $"{update}{apt} dist-upgrade -y", "yum update -y"),
                _ => null,
            };
        var packages = string.Join(' ', names.Select(QuoteWord));
        return state switch
        {
            _ when upgrade is not null => null,
            "present" or "installed" => string.Format(null, format, $"{update}{BuildAptInstallCommand(names, apt)}", BuildYumInstallCommand(names)),
            // `apt-get install` also upgrades an installed package. `yum install` does not, so it needs a separate update.
            "latest" => string.Format(null, format, $"{update}{apt} install -y {packages}", $"yum install -y {packages} && yum update -y {packages}"),
            "absent" or "removed" => string.Format(null, format, $"{update}{apt} remove -y {packages}", $"yum remove -y {packages}"),
            _ => null,
        };
    }

    // Installed packages are not upgraded unless the task specifies a version.
    private static string BuildAptInstallCommand(IReadOnlyList<string> names, string apt)
    {
        var pinned = names.Where(n => n.Contains('=', StringComparison.Ordinal)).Select(QuoteWord).ToList();
        var unpinned = names.Where(n => !n.Contains('=', StringComparison.Ordinal)).Select(QuoteWord).ToList();
        IEnumerable<string> commands =
        [
            .. unpinned.Count > 0 ? [$"{apt} install -y --no-upgrade {string.Join(' ', unpinned)}"] : Array.Empty<string>(),
            .. pinned.Count > 0 ? [$"{apt} install -y {string.Join(' ', pinned)}"] : Array.Empty<string>(),
        ];
        return string.Join(" && ", commands);
    }

    private static string BuildYumInstallCommand(IReadOnlyList<string> names)
    {
        var commands = names.Select(n => $"rpm -q {QuoteWord(n)} >/dev/null || yum install -y {QuoteWord(n)}").ToList();
        return commands.Count == 1 ? commands[0] : string.Join(" &&\n", commands.Select(c => $"{{ {c}; }}"));
    }

    private static string? TranslateGetUrl(ModuleArguments arguments)
    {
        if (arguments.ConsumeString("url") is not { } url || arguments.ConsumeString("dest") is not { } path || path.EndsWith('/'))
            return null;
        return JoinCommands([$"curl -fsSL -o {QuotePath(path)} {QuoteWord(url)}", .. BuildPermissionCommands(arguments, path)]);
    }

    private static string? TranslatePause(ModuleArguments arguments) =>
        (arguments.ConsumeString("seconds"), arguments.ConsumeString("minutes")) switch
        {
            ({ } seconds, null) => $"sleep {QuoteWord(seconds)}",
            (null, { } minutes) => $"sleep {QuoteWord(minutes + "m")}",
            _ => null,
        };

    private static string? JoinCommands(List<string> commands) => commands.Count == 0 ? null : string.Join(" &&\n", commands);
}
