using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>Tells a secret from the switches, paths, variables and placeholders that settings with similar names have.</summary>
internal static partial class SettingValueClassifier
{
    private const int MinPasswordLength = 6;
    private const int MinKeyLength = 10;

    internal static bool IsSecret(ReadOnlySpan<char> value, Secrecy secrecy) => secrecy switch
    {
        Secrecy.Certain => !IsHarmless(value),
        Secrecy.Likely => value.Length >= MinPasswordLength && LooksGenerated(value),
        Secrecy.Possible => value.Length >= MinKeyLength && LooksGenerated(value),
        _ => false,
    };

    private static bool IsHarmless(ReadOnlySpan<char> value) => WordRegex().IsMatch(value) || ReferenceRegex().IsMatch(value);

    private static bool LooksGenerated(ReadOnlySpan<char> value) =>
        !value.Contains(' ') && MixedTextRegex().IsMatch(value) && !TechnicalNameRegex().IsMatch(value) && !IsHarmless(value);

    [GeneratedRegex("""
        ^( [\x00-/:-@\[-`{-~]* | -?[0-9]{1,3}(ms|[smhd])? | [|>][1-9+-]{1,2}
         | ( yes | no | on | off | true | false | null | nil | none | undef(ined)? | unset | empty | auto | ask | prompt | always | never
           | required | optional | missing | invalid | expired | incorrect | ok | failed | created | configured | unchanged | changed | updated
           | (en|dis)abled? | deleted | string | str | opaque | files | compat | \((hidden|none|null)\) )[.,;]? )$
        """, SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex WordRegex();

    [GeneratedRegex("""
        ^( (file:|<|\$\{?\w+\}?|~|\.\.?)?/[a-z._-][a-z0-9._-]*/[\w./*%${}@-]*\#?$ | [A-Z]:\\ | [a-z]+:// | arn: | exec: | %[a-z]$
         | \[[\w-]+\|[\w|-]+\] | &[A-Za-z]+[:-][\w:-]+$ | <[a-z-]+[0-9]>
         | [\w./${}-]+\.(pem|key|crt|pub|p12|jks|gpg|txt|conf|cfg|json|ya?ml|db|so|sh|py|js|php|gz|tar|zip|sql|log|csv)$
         | \$([A-Z_][A-Z0-9_]*|[a-z_]+)$ | \$\{[\w.]+\}$ | \$[a-zA-Z_]+(\[|->)
         | (\$\(|`)[a-z/]+([\ )`]|$) | (\$?\{\{-?|<%=?)(\ |$|[\w.]+\}) | [%\#]\{[\w-]+([:}]|$) | %\(\w+\)s
         | <[A-Za-z][A-Za-z_\ -]*(>|$) | [A-Za-z_.:]+[(\[](["'$)]|$) | !(vault|secret|Ref|Sub)$ )
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex ReferenceRegex();

    [GeneratedRegex("""
        [A-Za-z][0-9]+[A-Za-z] | [0-9][A-Za-z]+[0-9] | [A-Za-z]{4}[0-9] | [0-9][A-Za-z]{4} | [A-Za-z0-9][!@\#$%^&][A-Za-z0-9] | [0-9]!
        | ([a-z]{1,2}[A-Z]{1,3}){4}
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex MixedTextRegex();

    // Algorithms, fingerprints, times, versions, credential IDs, and qualified names such as node.k8s.io/zone.
    [GeneratedRegex("""
        ^( (?i:sha[0-9-]|hmac-|aes[0-9-]|ecdsa-|ssh-|rsa-|pbkdf2|argon2|pkcs[0-9]|secp[0-9]|prime256|curve25519|chacha20|oauth2)
         | [0-9]{4}-[0-9]{2}-[0-9]{2} | [0-9:]+\.[0-9]+[.+-] | cred- | [a-z0-9.-]+/[a-z0-9./_-]+$ | [a-z0-9@.-]+\.[a-z]{2,8}$ )
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex TechnicalNameRegex();
}
