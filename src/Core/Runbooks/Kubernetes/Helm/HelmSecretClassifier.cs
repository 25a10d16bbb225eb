using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Runbooks.Kubernetes.Helm;

/// <summary>What is known about where a chart puts a value.</summary>
public enum HelmValueUse
{
    /// <summary>Nothing suggests a Secret. Only the name and the text count.</summary>
    Other,

    /// <summary>The value may be in a Secret, for example as part of a whole configuration file.</summary>
    PossiblySecret,

    /// <summary>A Secret's template names the value.</summary>
    Secret,

    /// <summary>Helm has put the value in a Secret, and nowhere else.</summary>
    RenderedSecret,
}

/// <summary>Tells the secrets among a chart's values from those that approvers and policy must see, such as an image tag.</summary>
public static class HelmSecretClassifier
{
    private const int MinLength = 4;
    private const int MinUnnamedLength = 8;
    private const int MinTokenLength = 16;
    private const int MaxPlainLength = 300;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant;

    // The last words of names whose values look generated, but are public.
    private static readonly FrozenSet<string> PublicWords = WordSet.FromText("""
        tag image repository version digest sha sha256 commit revision checksum override arn ca cert crt certificate bundle fingerprint
        """);

    private static readonly FrozenSet<string> DescriptiveWords = WordSet.FromText("""
        name names registry branch host hosts hostname domain port user username email database db schema namespace region zone class type path
        file dir id ids uid uuid mode policy size level format provider bucket project cluster environment env driver protocol method algorithm
        issuer audience timeout interval ttl schedule timezone
        """);

    private static readonly FrozenSet<string> PossibleWords = WordSet.FromText("""
        key keys secret secrets tokens passwords license licence salt pepper dsn webhook auth credential credentials cookie seed htpasswd
        """);

    private static BoundedRegex WordRegex => field ??= new("[A-Z]?[a-z0-9]+|[A-Z0-9]+(?![a-z])");

    private static BoundedRegex SecretNameRegex => field ??= new(
        """
        ( pass_?(word|wd|phrase|code)(_hash)? | _(pass|pwd|pw|psk|pin) | token | connection_string
        | (api|secret|access|private|licen[sc]e|encryption|master|signing|auth|shared|hmac)_?key
        | (client|jwt|cookie|webhook|shared|session|signing|api|app)_?secret )(_?[0-9]+|_value|_base64|_b64)?$
        """, Options);

    // These parts of a chart's values name a Secret or one of its keys, or select and label objects.
    private static BoundedRegex ReferenceRegex => field ??= new(
        @"_existing | _refs?(\.|$) | _(tolerations|taints|affinity|selector|labels|annotations|items)\. | _secret_keys\. | _pull_secrets | _pub(lic)?_key",
        Options);

    private static BoundedRegex SecretGroupRegex => field ??= new(
        @"(^|\.)(_extra)?(_secrets|_secret_(env|envs|data|values|vars|env_vars)|_env_secrets?|_string_data|_secret\._data)\.[^.]*$", Options);

    // Switches, quantities, paths, templates, and references to a secret store.
    private static BoundedRegex HarmlessRegex => field ??= new(
        """
        \A( (?i:true|false|null|none|auto|enabled|disabled) | [^A-Za-z0-9]* | [0-9.]{1,5}(ms|[smhd%]|[KMGT]i?) | (/[a-z._-][a-z0-9._-]*)+/?
          | \{\{.*\}\} | \$\(\w+\) | \$\{\w+\} | \$[A-Z_]+ | <[\w\ :/\#-]+> | (vault:|ref\+|arn:).* )\z
        """, Options);

    private static BoundedRegex AddressRegex => field ??= new(
        """
        \A( [a-z][a-z0-9+:]*://([\w.-]+:?@)?[\w.:,-]*([/?][\w./=&-]*)?
          | ([\w.+-]+@)?[a-z0-9-]+(\.[a-z0-9-]+)+(:[0-9]+)?(/[a-z0-9./_-]*)? | [a-z-]+:[0-9]+ )\z
        """, Options);

    // What names and addresses do not have: a long number, digits among letters, or symbols.
    private static BoundedRegex GeneratedRegex => field ??= new(
        @"[0-9]{4} | [A-Za-z][0-9]{2,}[A-Za-z] | [0-9][A-Za-z]+[0-9] | [a-z][0-9]+[A-Z] | [a-z]{4}[0-9]{2} | [!@\#$%^&+=] | ([a-z]{1,2}[A-Z]{1,3}){3}", Options);

    private static BoundedRegex LongRunRegex => field ??= new("[A-Za-z0-9]{20,}");

    private static BoundedRegex UrlPasswordRegex => field ??= new(@"://[^\s/@:]{0,128}:[^\s/@$<{][^\s/@]{0,256}@");

    public static bool IsSecret(HelmValue value, HelmValueUse use)
    {
        var text = value.Text;
        if (text.Length < MinLength || (text.Length <= MaxPlainLength && HarmlessRegex.IsMatch(text)))
            return false;
        if (UrlPasswordRegex.IsMatch(text))
            return true;
        var path = FormatPath(value);
        var lastWord = path[(path.LastIndexOf('_') + 1)..];
        if (PublicWords.Contains(lastWord) || (use < HelmValueUse.Secret && ReferenceRegex.IsMatch(path)))
            return false;
        if (SecretNameRegex.IsMatch(path))
            return true;
        if (DescriptiveWords.Contains(lastWord))
            return !IsPlainAddress(text) && IsSecretDespiteName(text, use);
        if (text.Length < MinUnnamedLength)
            return IsShortSecret(text, use);
        if (use >= HelmValueUse.Secret || SecretGroupRegex.IsMatch(path))
            return !IsPlainAddress(text) || HasGeneratedEnd(text);
        if (PossibleWords.Contains(lastWord))
            return LooksGenerated(text) && (!IsPlainAddress(text) || HasGeneratedEnd(text));
        return !IsPlainAddress(text) && (use == HelmValueUse.PossiblySecret ? LooksGenerated(text) : LooksRandom(text));
    }

    private static bool IsSecretDespiteName(string text, HelmValueUse use) => use switch
    {
        HelmValueUse.RenderedSecret => LooksGenerated(text) && !IsPort(text),
        HelmValueUse.Secret => LooksRandom(text),
        _ => false,
    };

    private static bool IsShortSecret(string text, HelmValueUse use) => !IsPort(text) && use switch
    {
        HelmValueUse.RenderedSecret => !text.All(character => char.IsAsciiLetterLower(character) || character == '-'),
        HelmValueUse.Secret => LooksGenerated(text),
        _ => false,
    };

    /// <summary>A token can have dots too, but a host's name ends with a word or a number.</summary>
    private static bool HasGeneratedEnd(string text) =>
        !text.AsSpan().ContainsAny(':', '/') && text.Split('.')[^1] is var label && label.Any(char.IsAsciiDigit) && label.Any(char.IsAsciiLetter);

    /// <summary>Returns the key in lowercase, with an underscore before each word, as in <c>_auth._root_password</c>.</summary>
    private static string FormatPath(HelmValue value)
    {
        var keys = value.Keys;
        keys[^1] = value.Name;
        return string.Join('.', keys.Select(key => string.Concat(WordRegex.Matches(key).Select(word => "_" + word.Value.ToLowerInvariant()))));
    }

    private static bool IsPort(string text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    /// <summary>A host's name can be generated, but a generated user or path is a token.</summary>
    private static bool IsPlainAddress(string text) => text.Length <= MaxPlainLength && AddressRegex.IsMatch(text)
        && !text.Split('/', '?').Where((part, index) => index != 2 || part.Contains('@', StringComparison.Ordinal))
            .Any(IsToken);

    private static bool IsToken(string part) =>
        part.Length >= MinTokenLength && !part.Contains('.', StringComparison.Ordinal) ? LooksGenerated(part) : HasLongRun(part);

    private static bool HasLongRun(string text) => LongRunRegex.Matches(text).Any(run => run.Value.Any(char.IsAsciiDigit));

    private static bool LooksGenerated(string text) =>
        text.Contains(' ', StringComparison.Ordinal) ? HasLongRun(text) : GeneratedRegex.IsMatch(text);

    /// <summary>Hexadecimal text is usually a commit or a checksum.</summary>
    private static bool LooksRandom(string text) => LongRunRegex.Matches(text).Select(run => run.Value)
        .Any(run => run.Any(char.IsAsciiLetterUpper) && run.Any(char.IsAsciiLetterLower) && run.Any(char.IsAsciiDigit) && LooksGenerated(run));
}
