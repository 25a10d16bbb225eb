using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// Translates Ansible modules that have a plain command equivalent into shell scripts. Ansible templates are left unexpanded in the
/// scripts.
/// </summary>
internal static class AnsibleModules
{
    private static readonly string[] HomeFolders = ["~/", "$HOME/", "${HOME}/"];

    private const string AnyPackage = "if command -v apt-get >/dev/null; then {0}; else {1}; fi";

    private static readonly Dictionary<string, Func<ModuleArguments, string?>> Known = new(StringComparer.Ordinal)
    {
        ["command"] = Command,
        ["shell"] = Shell,
        ["raw"] = Shell,
        ["service"] = arguments => Service(arguments, "service {0} {1}"),
        ["systemd"] = arguments => Service(arguments, "systemctl {1} {0}"),
        ["systemd_service"] = arguments => Service(arguments, "systemctl {1} {0}"),
        ["copy"] = Copy,
        ["file"] = FileState,
        ["uri"] = Uri,
        ["package"] = arguments => Package(arguments, AnyPackage),
        ["apt"] = arguments => Package(arguments, "{0}"),
        ["yum"] = arguments => Package(arguments, "{1}"),
        ["dnf"] = arguments => Package(arguments, "{1}"),
        ["debug"] = arguments => arguments.Take("msg") is { } message ? $"echo {Quote(message)}" : null,
        ["fail"] = arguments => $"echo {Quote(arguments.Take("msg") ?? "Failed as requested from task")} >&2\nexit 1",
        ["get_url"] = Download,
        ["pause"] = Pause,
        ["ping"] = _ => "true",
    };

    /// <summary>Returns the module name without the <c>ansible.builtin.</c> or <c>ansible.legacy.</c> prefix.</summary>
    internal static string NameOf(string module)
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
    internal static string? Script(string module, RawNode value, RawNode? more, out UnknownReference? problem)
    {
        var name = NameOf(module);
        var arguments = new ModuleArguments(value, more, name is "command" or "shell" or "raw");
        problem = null;
        if (Known.TryGetValue(name, out var write) && write(arguments) is { } script && arguments.Left is null) return script;
        problem = Known.ContainsKey(name)
            ? new($"{name}{(arguments.Left is { } left ? $" with {left}" : "")}", "replace it with an equivalent command")
            : new($"the module {name}", "replace it with an equivalent command");
        return null;
    }

    private static string Quote(string text) => AnsibleWords.Quote(text);

    // Ansible expands the home directory in every path argument, so leave that prefix unquoted.
    private static string QuotePath(string text)
    {
        var home = Array.Find(HomeFolders, h => text.StartsWith(h, StringComparison.Ordinal));
        return home is null ? Quote(text) : home.Length == text.Length ? "~/" : "~/" + Quote(text[home.Length..]);
    }

    private static string? Command(ModuleArguments arguments)
    {
        IReadOnlyList<string>? words = arguments.TakeAll("argv") is { Count: > 0 } list
            ? list
            : AnsibleWords.Split(arguments.Take("cmd", "_raw_params") ?? arguments.Free);
        return words is { Count: > 0 } ? Around(arguments, string.Join(' ', words.Select(QuotePath))) : null;
    }

    private static string? Shell(ModuleArguments arguments)
    {
        var script = arguments.Take("cmd", "_raw_params") ?? arguments.Free;
        var program = arguments.Take("executable");
        if (script.Length == 0) return null;
        var text = Around(arguments, script.Trim());
        return program is null or "/bin/sh" ? text : $"#!{program}\n{text}";
    }

    /// <summary>Wraps a command in the shell equivalents of the <c>chdir</c>, <c>creates</c> and <c>removes</c> arguments.</summary>
    private static string Around(ModuleArguments arguments, string command)
    {
        arguments.Take("warn");
        var (folder, creates, removes) = (arguments.Take("chdir"), arguments.Take("creates"), arguments.Take("removes"));
        if (creates is not null) command = $"test -e {QuotePath(creates)} || {Group(command)}";
        if (removes is not null) command = $"test ! -e {QuotePath(removes)} || {Group(command)}";
        return folder is null ? command : $"cd {QuotePath(folder)} || exit 1\n{command}";
    }

    private static string Group(string command) =>
        command.Contains('\n', StringComparison.Ordinal) || command.AsSpan().IndexOfAny("|&;") >= 0 ? $"{{\n{command}\n}}" : command;

    private static string? Service(ModuleArguments arguments, string form)
    {
        var (name, state, isEnabled) = (arguments.Take("name", "service", "unit"), arguments.Take("state"), arguments.TakeYes("enabled"));
        var commands = new List<string>();
        if (arguments.TakeYes("daemon_reload", "daemon-reload") == true) commands.Add("systemctl daemon-reload");
        if (name is null) return commands.Count == 1 && state is null && isEnabled is null ? commands[0] : null;
        if (isEnabled is { } enabled) commands.Add($"systemctl {(enabled ? "enable" : "disable")} {Quote(name)}");
        var verb = state switch { "started" => "start", "stopped" => "stop", "restarted" => "restart", "reloaded" => "reload", _ => null };
        if (state is not null && verb is null) return null;
        if (verb is not null) commands.Add(string.Format(null, form, Quote(name), verb));
        return Joined(commands);
    }

    private static string? Copy(ModuleArguments arguments)
    {
        var (content, path) = (arguments.Take("content"), arguments.Take("dest"));
        if (content is null || path is null || path.EndsWith('/')) return null;
        return Joined([$"printf %s {Quote(content)} > {QuotePath(path)}", .. Rights(arguments, path)]);
    }

    private static string? FileState(ModuleArguments arguments)
    {
        var (path, state, source) = (arguments.Take("path", "dest", "name"), arguments.Take("state") ?? "file", arguments.Take("src"));
        if (path is null || (source is not null && state != "link")) return null;
        var name = QuotePath(path);
        var command = state switch
        {
            "directory" => $"mkdir -p {name}",
            "absent" => $"rm -rf {name}",
            "touch" => $"touch {name}",
            "link" when source is not null => $"ln -sfn {QuotePath(source)} {name}",
            "file" => $"test -e {name}",
            _ => null,
        };
        return command is null ? null : Joined([command, .. state is "absent" or "link" ? [] : Rights(arguments, path)]);
    }

    private static IEnumerable<string> Rights(ModuleArguments arguments, string path)
    {
        if (arguments.Take("mode") is { } mode) yield return $"chmod {Quote(mode)} {QuotePath(path)}";
        var (owner, group) = (arguments.Take("owner"), arguments.Take("group"));
        if (owner is not null || group is not null) yield return $"chown {Quote($"{owner}{(group is null ? "" : ":" + group)}")} {QuotePath(path)}";
    }

    private static string? Uri(ModuleArguments arguments)
    {
        if (arguments.Take("url") is not { } url) return null;
        arguments.Take("return_content");
        var text = arguments.Take("body");
        var given = arguments.Take("method") ?? "GET";
        // curl defaults to POST when there is a body, so GET needs `-X` only in that case. Ansible follows redirects for GET and HEAD,
        // hence `-L`.
        var method = given.ToUpperInvariant() switch { "GET" => text is null ? "L" : "L -X GET", "HEAD" => "L --head", _ => $" -X {Quote(given)}" };
        var headers = string.Concat(arguments.TakeMap("headers").Select(h => $" -H {Quote($"{h.Name}: {h.Value}")}"));
        var body = text is null ? "" : $" --data-raw {Quote(text)}";
        var trust = arguments.TakeYes("validate_certs") == false ? " -k" : "";
        var status = string.Join('|', arguments.TakeAll("status_code") is { Count: > 0 } codes ? codes : ["200"]);
        return status == "200" ? $"curl -fsS{method}{trust}{headers}{body} {Quote(url)}"
            : $"status=$(curl -sS{method} -o /dev/null -w '%{{http_code}}'{trust}{headers}{body} {Quote(url)})\n"
                + $"echo \"$status\"\ncase $status in {status}) ;; *) exit 1 ;; esac";
    }

    private static string? Package(ModuleArguments arguments, string form)
    {
        var names = arguments.TakeAll("name", "pkg", "package");
        var state = arguments.Take("state") ?? "present";
        var update = arguments.TakeYes("update_cache", "update-cache") == true ? "apt-get update && " : "";
        // Ignore the maximum age of apt's package lists: the generated command refreshes them every time.
        arguments.Take("cache_valid_time");
        const string apt = "DEBIAN_FRONTEND=noninteractive apt-get";
        var upgrade = arguments.Take("upgrade");
        if (names is ["*"] && state == "latest") (names, upgrade) = ([], "yes");
        if (names.Count == 0)
            return upgrade switch
            {
                "yes" or "safe" or "True" or "true" => string.Format(null, form, $"{update}{apt} upgrade -y", "yum update -y"),
                "dist" or "full" => string.Format(null, form, $"{update}{apt} dist-upgrade -y", "yum update -y"),
                _ => null,
            };
        var packages = string.Join(' ', names.Select(Quote));
        return state switch
        {
            _ when upgrade is not null => null,
            "present" or "installed" => string.Format(null, form, $"{update}{MissingByApt(names, apt)}", MissingByYum(names)),
            // `apt-get install` also upgrades an installed package. `yum install` does not, so it needs a separate update.
            "latest" => string.Format(null, form, $"{update}{apt} install -y {packages}", $"yum install -y {packages} && yum update -y {packages}"),
            "absent" or "removed" => string.Format(null, form, $"{update}{apt} remove -y {packages}", $"yum remove -y {packages}"),
            _ => null,
        };
    }

    // Installed packages are not upgraded unless the task specifies a version.
    private static string MissingByApt(IReadOnlyList<string> names, string apt)
    {
        var versions = names.Where(n => n.Contains('=', StringComparison.Ordinal)).Select(Quote).ToList();
        var others = names.Where(n => !n.Contains('=', StringComparison.Ordinal)).Select(Quote).ToList();
        IEnumerable<string> commands =
        [
            .. others.Count > 0 ? [$"{apt} install -y --no-upgrade {string.Join(' ', others)}"] : Array.Empty<string>(),
            .. versions.Count > 0 ? [$"{apt} install -y {string.Join(' ', versions)}"] : Array.Empty<string>(),
        ];
        return string.Join(" && ", commands);
    }

    private static string MissingByYum(IReadOnlyList<string> names)
    {
        var commands = names.Select(n => $"rpm -q {Quote(n)} >/dev/null || yum install -y {Quote(n)}").ToList();
        return commands.Count == 1 ? commands[0] : string.Join(" &&\n", commands.Select(c => $"{{ {c}; }}"));
    }

    private static string? Download(ModuleArguments arguments)
    {
        if (arguments.Take("url") is not { } url || arguments.Take("dest") is not { } path || path.EndsWith('/')) return null;
        return Joined([$"curl -fsSL -o {QuotePath(path)} {Quote(url)}", .. Rights(arguments, path)]);
    }

    private static string? Pause(ModuleArguments arguments) => (arguments.Take("seconds"), arguments.Take("minutes")) switch
    {
        ({ } seconds, null) => $"sleep {Quote(seconds)}",
        (null, { } minutes) => $"sleep {Quote(minutes + "m")}",
        _ => null,
    };

    private static string? Joined(List<string> commands) => commands.Count == 0 ? null : string.Join(" &&\n", commands);
}
