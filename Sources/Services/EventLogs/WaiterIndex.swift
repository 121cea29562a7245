// Waiting questions, indexed by subject: a record is only compared with the questions that it may answer. Pure: no
// lock, no waiting.

struct WaiterIndex<Question> {
    private var questions: [UInt64: (question: Question, subjects: Set<String>)] = [:]
    /// IDs of the questions about each subject, and of those about all.
    private var bySubject: [String: Set<UInt64>] = [:]
    private var aboutAll: Set<UInt64> = []
    /// Subjects of new records that some question is about, and whether questions about all subjects are affected.
    private var calledSubjects: Set<String> = []
    private var areAllCalled = false
    /// IDs of the questions to answer next.
    private var called: [UInt64] = []

    var count: Int { questions.count }
    var all: [Question] { questions.values.map(\.question) }
    var hasCalled: Bool { areAllCalled || !calledSubjects.isEmpty || !called.isEmpty }

    /// - Parameter subjects: empty for all.
    mutating func add(_ question: Question, _ id: UInt64, about subjects: Set<String>) {
        questions[id] = (question, subjects)
        if subjects.isEmpty { aboutAll.insert(id) }
        for subject in subjects { bySubject[subject, default: []].insert(id) }
    }

    @discardableResult
    mutating func remove(_ id: UInt64) -> Question? {
        guard let (question, subjects) = questions.removeValue(forKey: id) else { return nil }
        aboutAll.remove(id)
        for subject in subjects {
            bySubject[subject]?.remove(id)
            if bySubject[subject]?.isEmpty == true { bySubject[subject] = nil }
        }
        return question
    }

    /// Marks the questions that a record of this subject may answer, in constant time.
    mutating func call(_ subject: String) {
        if !aboutAll.isEmpty { areAllCalled = true }
        if !bySubject.isEmpty, bySubject[subject] != nil { calledSubjects.insert(subject) }
    }

    mutating func callAll() {
        areAllCalled = !aboutAll.isEmpty
        calledSubjects = Set(bySubject.keys)
    }

    /// Removes and returns marked questions; empty when none is left.
    mutating func takeCalled(atMost limit: Int) -> [(id: UInt64, question: Question)] {
        if called.isEmpty {
            var ids = areAllCalled ? aboutAll : []
            for subject in calledSubjects { ids.formUnion(bySubject[subject] ?? []) }
            called = Array(ids)
            calledSubjects = []
            areAllCalled = false
        }
        var taken: [(id: UInt64, question: Question)] = []
        while taken.count < limit, let id = called.popLast() {
            // The question may have been withdrawn meanwhile.
            if let question = questions[id]?.question { taken.append((id, question)) }
        }
        return taken
    }
}
