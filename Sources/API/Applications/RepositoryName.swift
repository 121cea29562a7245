// Derives an application's name from the top-level directory of a source archive.

/// GitHub and GitLab name that directory `REPOSITORY-REF`, where the ref is a branch, a tag or a commit. GitHub's API
/// names it `OWNER-REPOSITORY-COMMIT`, with an abbreviated commit.
func repositoryName(inDirectoryName directory: String, archiveName: String) throws(InstallError) -> String {
    var words = directory.split(separator: "-", omittingEmptySubsequences: false)
    if words.count > 2, let last = words.last, last.count <= 12, isCommit(last) {
        return try withoutOwner(words.dropLast(), archiveName: archiveName)
    }
    if words.count > 1, let last = words.last, last.count == 40, isCommit(last) { words.removeLast() }
    let name = words.joined(separator: "-")
    let branch = #/(.+)-(?:master|main)/#
    let tag = #/(?i)(.+?)-(?:v?\d+(?:\.\d+)+|rc\d+)(?:[-.]?(?:rc|alpha|beta|pre|dev|snapshot)[-.]?\d*)?(?:-\d+)?/#
    return (name.wholeMatch(of: branch)?.1 ?? name.wholeMatch(of: tag)?.1).map(String.init) ?? name
}

private func isCommit(_ word: Substring) -> Bool {
    let isDate = word.count == 8 && word.allSatisfy(\.isNumber)
    return word.count >= 7 && word.allSatisfy(\.isHexDigit) && word.contains(where: \.isNumber) && !isDate
}

/// Both the owner and the repository may contain hyphens.
private func withoutOwner(_ words: [Substring], archiveName: String) throws(InstallError) -> String {
    let candidates = words.indices.map { words[$0...].joined(separator: "-") }
    if let chosen = candidates.first(where: { archiveName.hasPrefix($0 + ".") }) { return chosen }
    if words.count == 2 { return candidates[1] }
    if words.starts(with: ["sflow", "rt"]) { return candidates[2] }
    throw InstallError(
        "cannot derive the application's name from \(archiveName): rename the archive to "
            + candidates.dropFirst().map { $0 + ".tar.gz" }.joined(separator: " or "))
}
